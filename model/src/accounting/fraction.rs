//! Fractions in integers, so that all replicas compute the same.

/// One, in units of 2⁻³².
pub const ONE: u64 = 1 << 32;

/// `part` / `whole`, at most [`ONE`]; 0 of 0 is 0.
pub(crate) fn share(part: u64, whole: u64) -> u64 {
    let quotient = (u128::from(part) << 32).checked_div(u128::from(whole)).unwrap_or(0);
    quotient.min(u128::from(ONE)) as u64
}

/// The product of two fractions.
pub(crate) fn times(one: u64, other: u64) -> u64 {
    ((u128::from(one) * u128::from(other)) >> 32) as u64
}

/// 2 to the power of minus `part` / `whole`. With 0 as `whole`: nothing.
pub(crate) fn halved(part: u64, whole: u64) -> u64 {
    let Some(exponent) = (u128::from(part) << 32).checked_div(u128::from(whole)) else { return 0 };
    let (halvings, fraction) = (exponent >> 32, exponent as u32);
    if halvings >= 32 {
        return 0;
    }
    // The factor of each bit is the square root of the one before: 2^-1/2, 2^-1/4, and so on.
    let mut result = 1_u128 << 62;
    let mut factor = 1_u128 << 61;
    for bit in (0..32).rev() {
        factor = (factor << 62).isqrt();
        if fraction >> bit & 1 == 1 {
            result = (result * factor) >> 62;
        }
    }
    ((result >> halvings) >> 30) as u64
}

/// The logarithm to base 2 of a whole number, in units of 2⁻³². That of 0 is that of 1.
pub(crate) fn log2(number: u64) -> i128 {
    let whole = number.max(1).ilog2();
    // Between 1 and 2, in units of 2⁻⁶². Squaring it doubles its logarithm, which gives the next bit.
    let mut rest = (u128::from(number.max(1)) << 62) >> whole;
    (0..32).fold(i128::from(whole), |result, _| {
        rest = (rest * rest) >> 62;
        let bit = rest >> 63;
        rest >>= bit;
        result * 2 + bit as i128
    })
}

/// 2 to the power of `exponent`, both in units of 2⁻³². At most 2³¹.
pub(crate) fn exp2(exponent: i128) -> u64 {
    let whole = ((exponent >> 32) + 1).clamp(0, 31);
    let less = ((whole << 32) - exponent).clamp(0, u64::MAX.into());
    halved(less as u64, ONE) << whole
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_near(fraction: u64, expected: f64) -> bool {
        (fraction as f64 / ONE as f64 - expected).abs() < 1e-8
    }

    #[test]
    fn powers_of_one_half() {
        for (part, whole) in [(0, 1), (1, 1), (1, 2), (1, 7), (60, 120), (300, 604_800), (7, 3), (40, 1)] {
            let expected = 0.5_f64.powf(part as f64 / whole as f64);
            assert!(is_near(halved(part, whole), expected), "{part}/{whole}");
        }
        assert_eq!((halved(u64::MAX, 1), halved(1, 0)), (0, 0));
    }

    #[test]
    fn a_share_is_at_most_one() {
        assert_eq!((share(1, 2), share(3, 2), share(0, 0), share(5, 0)), (ONE / 2, ONE, 0, 0));
        assert_eq!(times(ONE / 2, ONE / 4), ONE / 8);
    }
}
