//! The version of everything that Muster stores: stores, snapshots, spools and the home folder.
//!
//! A feature level adds to a format. A new format is needed only if an older program would misread the data.
//! docs/reference/stability.md describes both.

/// The format that this program reads and writes.
pub const FORMAT: u32 = 2;

/// The file that names the format of its folder. A folder without it has format 1 or 2.
pub const FORMAT_FILE: &str = "format";

/// The text of [`FORMAT_FILE`] in a folder that this program writes.
#[must_use]
pub fn marker() -> String {
    format!("{FORMAT}\n")
}

/// Reads the text of [`FORMAT_FILE`].
///
/// # Errors
/// The text is not a format's number. The message says what to do.
pub fn parse_marker(text: &[u8]) -> Result<u32, String> {
    let number = std::str::from_utf8(text).ok().and_then(|text| text.trim().parse().ok());
    number.filter(|number| *number != 0).ok_or_else(|| {
        format!(
            "its file \"{FORMAT_FILE}\" does not name a format. If this version wrote the folder, put {FORMAT} into it"
        )
    })
}

/// Says that data has the format `found`, which is not [`FORMAT`], and what to do.
#[must_use]
pub fn describe_other(found: u32) -> String {
    let advice = if found < FORMAT { "convert it with muster-migrate" } else { "use the newer version of Muster" };
    format!("it has format {found}, and this program reads format {FORMAT}. The data is intact: {advice}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_marker_is_read_as_editors_save_it() {
        for text in [marker().as_str(), "2", " 2\r\n"] {
            assert_eq!(parse_marker(text.as_bytes()), Ok(FORMAT), "{text:?}");
        }
        for text in [&b""[..], b"0", b"two", b"\xff"] {
            assert!(parse_marker(text).is_err(), "{text:?}");
        }
    }
}
