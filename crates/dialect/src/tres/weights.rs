//! `TRESBillingWeights`: the price of each resource.

use std::collections::BTreeMap;

use super::TresName;

/// `CPU=1.0,Mem=0.25G,GRES/gpu=2`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TresWeights {
    /// Weights as multiples of 1 / [`TresWeights::ONE`], so that sums are exact.
    pub by_resource: BTreeMap<TresName, u64>,
    /// As written.
    pub text: String,
}

/// Digits after the point that count.
const DECIMALS: usize = 12;

impl TresWeights {
    /// The weight 1.
    pub const ONE: u64 = 10_u64.pow(DECIMALS as u32);

    /// The last weight counts if a resource comes twice. `None`: an item is not valid.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let items = text.split(',').filter(|item| !item.is_empty());
        let by_resource = items.map(|item| {
            let (name, weight) = item.split_once('=')?;
            let name = TresName::parse(name)?;
            let weight = parse_weight(&name, weight)?;
            Some((name, weight))
        });
        Some(Self { by_resource: by_resource.collect::<Option<_>>()?, text: text.to_owned() })
    }
}

/// `2`, `.5` or `0.25G`. A suffix divides the weight by a power of 1024. Memory is counted in MiB, so `Mem=0.25G` is the
/// price of a GiB.
fn parse_weight(name: &TresName, text: &str) -> Option<u64> {
    let (number, suffix) = text.split_at(text.bytes().take_while(|b| b.is_ascii_digit() || *b == b'.').count());
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if whole.len() + fraction.len() == 0 {
        return None;
    }
    let weight: u128 = format!("{whole}{fraction:0<DECIMALS$.DECIMALS$}").parse().ok()?;
    let power = match suffix.to_ascii_uppercase().as_str() {
        "" => 0,
        "K" | "KB" => 1,
        "M" | "MB" => 2,
        "G" | "GB" => 3,
        "T" | "TB" => 4,
        "P" | "PB" => 5,
        _ => return None,
    };
    let counted_in = if *name == TresName::Mem { 2 } else { 0 };
    // Rounded up, so that 1024 times a 1024th is not less than 1.
    u64::try_from(weight.div_ceil(1 << (10 * u32::saturating_sub(power, counted_in)))).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As Slurm 22.05.8 read them.
    #[test]
    fn weights_have_decimals_and_units() {
        for (text, thousandths) in [
            ("cpu=2", 2000),
            ("CPU=.5", 500),
            ("cpu=1,cpu=0.3", 300),
            ("cpu=2000K", 1953),
            ("mem=3K", 3000),
            ("mem=3m", 3000),
            ("Mem=2GB", 1),
            ("Mem=2048G", 2000),
            ("GRES/gpu:a100=1.5,", 1500),
            ("license/matlab=7", 7000),
        ] {
            let weights = TresWeights::parse(text).unwrap_or_else(|| panic!("{text}"));
            let found: Vec<u64> =
                weights.by_resource.values().map(|weight| weight / (TresWeights::ONE / 1000)).collect();
            assert_eq!(found, [thousandths], "{text}");
        }
        for bad in ["cpu", "cpu=", "cpu=.", "cpu=1.5x", "cpu=1.2.3", "cpu=-1", "cpu=B", "gpu=1", "gres/=1", " cpu=1"] {
            assert_eq!(TresWeights::parse(bad), None, "{bad}");
        }
    }
}
