//! When a certificate is valid. The verifier says only whether it is, so this reads the dates (RFC 5280, section 4.1).

use yasna::tags::TAG_UTCTIME;
use yasna::{ASN1Result, BERReader, BERReaderSeq, Tag};

/// When `certificate` (DER) expires, seconds since the epoch. `None` if that cannot be read.
pub(super) fn ends_at_s(certificate: &[u8]) -> Option<u64> {
    validity(certificate).ok()?.1.try_into().ok()
}

/// When `certificate` (DER) becomes valid, seconds since the epoch. `None` if that cannot be read, or is before 1970.
pub(super) fn begins_at_s(certificate: &[u8]) -> Option<u64> {
    validity(certificate).ok()?.0.try_into().ok()
}

fn validity(certificate: &[u8]) -> ASN1Result<(i64, i64)> {
    yasna::parse_der(certificate, |whole| {
        whole.read_sequence(|parts| {
            let dates = parts.next().read_sequence(dates_in_signed_part)?;
            skip_rest(parts).map(|()| dates)
        })
    })
}

fn dates_in_signed_part(fields: &mut BERReaderSeq<'_, '_>) -> ASN1Result<(i64, i64)> {
    let _version = fields.read_optional(|field| field.read_tagged(Tag::context(0), |version| version.read_der()))?;
    let _serial_number = fields.next().read_der()?;
    let _algorithm = fields.next().read_der()?;
    let _issuer = fields.next().read_der()?;
    let dates = fields.next().read_sequence(|dates| Ok((seconds(dates.next())?, seconds(dates.next())?)))?;
    skip_rest(fields).map(|()| dates)
}

fn seconds(date: BERReader<'_, '_>) -> ASN1Result<i64> {
    if date.lookahead_tag()? == TAG_UTCTIME {
        Ok(date.read_utctime()?.datetime().unix_timestamp())
    } else {
        Ok(date.read_generalized_time()?.datetime().unix_timestamp())
    }
}

fn skip_rest(fields: &mut BERReaderSeq<'_, '_>) -> ASN1Result<()> {
    while fields.read_optional(|field| field.read_der())?.is_some() {}
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::{Authority, DAY_S};
    use super::*;

    #[test]
    fn dates_before_and_after_2050_are_read_from_a_complete_certificate() {
        let in_2049 = 2_500_000_000;
        let der = Authority::create("c", in_2049 + 3_600, 1_000).unwrap().certificate().der.clone();
        assert_eq!((begins_at_s(&der), ends_at_s(&der)), (Some(in_2049), Some(in_2049 + 3_600 + 1_000 * DAY_S)));
        for end in 0..der.len() {
            assert_eq!(ends_at_s(&der[..end]), None);
        }
    }
}
