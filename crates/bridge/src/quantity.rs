//! The quantities of Kubernetes: `250m`, `1.5Gi`, `1e6`.

use anyhow::{Context, Result};

/// Rounded up, as Kubernetes does. Values of 2^63 and more are refused, so sums cannot overflow.
pub fn thousandths(text: &str) -> Result<u128> {
    parse(text).filter(|value| *value < 1_000 << 63).with_context(|| format!("{text:?} is not a quantity"))
}

fn parse(text: &str) -> Option<u128> {
    let (number, suffix) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let binary = ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"].iter().position(|it| *it == suffix);
    let decimal = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"].iter().position(|it| *it == suffix);
    let (factor, exponent) = match (binary, decimal) {
        (Some(at), _) => (1 << (10 * at), 0),
        (None, Some(at)) => (1, 3 * at as i32 - 9),
        (None, None) => (1, suffix.strip_prefix(['e', 'E'])?.parse::<i8>().ok()?.into()),
    };
    let digits = format!("{whole}{fraction}").parse::<u128>().ok()?.checked_mul(factor)?;
    let exponent = exponent + 3 - i32::from(u8::try_from(fraction.len()).ok()?);
    let scale = 10_u128.checked_pow(exponent.unsigned_abs())?;
    if exponent < 0 { Some(digits.div_ceil(scale)) } else { digits.checked_mul(scale) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_notation_is_read_and_the_rest_is_refused() {
        let values = ["2", "250m", ".1", "1.5Ki", "3M", "1e3", "1n"].map(|text| thousandths(text).unwrap());
        assert_eq!(values, [2_000, 250, 100, 1_536_000, 3_000_000_000, 1_000_000, 1]);
        for text in ["", "-1", "Gi", "1GB", "1.2.3", "8Ei", "1e99", "1é"] {
            assert!(thousandths(text).is_err(), "{text}");
        }
    }
}
