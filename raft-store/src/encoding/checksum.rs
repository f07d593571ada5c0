//! CRC-32C (Castagnoli), as RFC 3720 appendix B.4 defines it.

pub(crate) use crc32c::crc32c;

#[cfg(test)]
mod tests {
    use super::crc32c;

    #[test]
    fn agrees_with_the_examples_of_rfc_3720() {
        assert_eq!(crc32c(&[0; 32]), 0x8a91_36aa);
        assert_eq!(crc32c(&[0xff; 32]), 0x62a8_ab43);
        assert_eq!(crc32c(b"123456789"), 0xe306_9283);
    }
}
