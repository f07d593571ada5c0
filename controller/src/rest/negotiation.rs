//! What a client accepts: JSON or YAML, compressed or not.

use axum::http::{HeaderMap, HeaderName, header};
use muster_fields::json::Notation;

/// A type of bodies, by the name that the client has used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct MediaType(pub(super) &'static str);

impl MediaType {
    pub(super) const JSON: Self = Self("application/json");

    /// Parameters such as `charset` are ignored.
    pub(super) fn named(text: &str) -> Option<Self> {
        let name = text.split(';').next().unwrap_or_default().trim();
        let known = ["application/json", "application/yaml", "application/x-yaml", "text/yaml"];
        known.into_iter().find(|known| known.eq_ignore_ascii_case(name)).map(Self)
    }

    /// The one that `Accept` prefers. `None`: it names only others.
    pub(super) fn accepted(headers: &HeaderMap) -> Option<Self> {
        let known = |(name, weight)| match name {
            "" | "*/*" | "application/*" => Some((Self::JSON, weight)),
            _ => Some((Self::named(name)?, weight)),
        };
        offers(headers, header::ACCEPT)
            .rev()
            .filter_map(known)
            .max_by(|a, b| f32::total_cmp(&a.1, &b.1))
            .map(|(kind, _)| kind)
    }

    pub(super) fn is_yaml(self) -> bool {
        self != Self::JSON
    }

    pub(super) fn notation(self) -> Notation {
        if self.is_yaml() { Notation::Yaml } else { Notation::Compact }
    }
}

pub(super) fn accepts_gzip(headers: &HeaderMap) -> bool {
    offers(headers, header::ACCEPT_ENCODING).any(|(name, _)| name.eq_ignore_ascii_case("gzip"))
}

/// The items of a header with their weights, without those that the client refuses. A missing header has one empty item.
fn offers(headers: &HeaderMap, name: HeaderName) -> impl DoubleEndedIterator<Item = (&str, f32)> {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default().split(',').filter_map(|item| {
        let mut parts = item.split(';').map(str::trim);
        let name = parts.next()?;
        let weight: f32 = parts.find_map(|part| part.strip_prefix("q=")?.parse().ok()).unwrap_or(1.0);
        (weight > 0.0).then_some((name, weight))
    })
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    #[test]
    fn the_first_type_with_the_highest_weight_is_chosen() {
        let chosen = |accept| {
            MediaType::accepted(&HeaderMap::from_iter([(header::ACCEPT, HeaderValue::from_static(accept))]))
                .map(|it| it.0)
        };
        assert_eq!(chosen("text/html,application/json;q=0.5"), Some("application/json"));
        assert_eq!(chosen("application/x-yaml, */*"), Some("application/x-yaml"));
        assert_eq!(chosen("application/yaml;q=0.1, */*;q=0.2"), Some("application/json"));
        assert_eq!([chosen("text/html"), chosen("application/json;q=0")], [None, None]);
    }
}
