//! Paths, arguments and variables are bytes, and messages have texts.
//!
//! A byte that is not UTF-8 travels as one of the last 128 private characters of Unicode, and becomes the byte again where
//! it is used. If the bytes have such a character themselves, it travels as its four bytes. So nothing is ever changed.

use std::borrow::Cow;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::{OsStrExt, OsStringExt};

/// A byte from 0x80 on stands as this number plus its own.
const BASE: u32 = 0x10_FF00;

/// Whether the character stands for a byte.
pub fn is_byte(letter: char) -> bool {
    u32::from(letter) >= BASE + 0x80
}

/// The text that stands for these bytes.
pub fn text(bytes: &[u8]) -> Cow<'_, str> {
    if let Some(plain) = str::from_utf8(bytes).ok().filter(|plain| plain.is_ascii() || !plain.contains(is_byte)) {
        return plain.into();
    }
    let escaped = |byte: &u8| char::from_u32(BASE + u32::from(*byte)).expect("it is below the last character");
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        for letter in chunk.valid().chars() {
            match is_byte(letter) {
                true => text.extend(letter.encode_utf8(&mut [0; 4]).as_bytes().iter().map(escaped)),
                false => text.push(letter),
            }
        }
        text.extend(chunk.invalid().iter().map(escaped));
    }
    text.into()
}

/// The same for a name of the system.
pub fn text_of(name: impl AsRef<OsStr>) -> String {
    text(name.as_ref().as_bytes()).into_owned()
}

/// The bytes that a text stands for.
pub fn bytes(text: &str) -> Cow<'_, [u8]> {
    if text.is_ascii() {
        return text.as_bytes().into();
    }
    let mut bytes = Vec::with_capacity(text.len());
    for letter in text.chars() {
        match is_byte(letter) {
            true => bytes.push(u32::from(letter) as u8),
            false => bytes.extend_from_slice(letter.encode_utf8(&mut [0; 4]).as_bytes()),
        }
    }
    bytes.into()
}

/// The same for a call of the system.
pub fn name(text: &str) -> OsString {
    OsString::from_vec(bytes(text).into_owned())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn utf_8_stays_as_it_is_unless_it_has_the_characters_for_bytes() {
        assert_eq!(text("größe 😀".as_bytes()), "größe 😀");
        assert_eq!(text(b"gr\xf6"), "gr\u{10fff6}");
        assert_eq!(bytes(&text("\u{10fff6}".as_bytes())), "\u{10fff6}".as_bytes());
    }

    proptest! {
        #[test]
        fn all_bytes_come_back(given in prop::collection::vec(any::<u8>(), 0..40)) {
            prop_assert_eq!(bytes(&text(&given)).into_owned(), given);
        }
    }
}
