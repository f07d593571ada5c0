//! Searches a file of any size in turns, each with bounded time and memory.
//!
//! May wait: it runs in the process of `read-as-user`.

use std::io::{self, Read, Seek, SeekFrom};
use std::time::{Duration, Instant};

use muster_proto::wire::FilePart;

/// One turn of a search in a job's output. The node's wait for the reader is several times as long.
const TURN_MAX: Duration = Duration::from_millis(500);
/// The lines that one turn of a search returns. It bounds the size of the answer.
const MATCHES_MAX: usize = 100;
const BLOCK_BYTES: usize = 64 * 1_024;
/// So much of a long line is returned on each side of the text.
const CONTEXT_BYTES: usize = 200;

/// Ignores colours and the case of ASCII letters. `text` is not empty.
pub(super) fn search(file: &mut (impl Read + Seek), size: u64, start: u64, text: &str) -> io::Result<FilePart> {
    let began = Instant::now();
    let mut part = FilePart { size, ..FilePart::default() };
    let mut next = start;
    while next < size && part.matches.len() < MATCHES_MAX && began.elapsed() < TURN_MAX {
        // Blocks overlap, because the text and its colours may lie across the end of one.
        let block = read_at(file, next, BLOCK_BYTES + text.len() + CONTEXT_BYTES)?;
        match find(&block, text) {
            Some(position) => {
                let found = next + position as u64;
                let (offset, line) = line_around(file, found, text.len())?;
                next = (offset + line.len() as u64).max(found + 1);
                part.matches.insert(offset, String::from_utf8_lossy(&line).into_owned());
            }
            None => next += BLOCK_BYTES as u64,
        }
    }
    Ok(FilePart { searched_to: Some(next.min(size)), ..part })
}

fn find(block: &[u8], text: &str) -> Option<usize> {
    let shown: Vec<u8> = shown_positions(block).map(|position| block[position]).collect();
    let index = shown.windows(text.len()).position(|bytes| bytes.eq_ignore_ascii_case(text.as_bytes()))?;
    shown_positions(block).nth(index)
}

/// Skips the codes for colours and the cursor, which the web UI does not show.
fn shown_positions(block: &[u8]) -> impl Iterator<Item = usize> {
    let mut code_end = 0;
    (0..block.len()).filter(move |&position| {
        if let [0x1b, b'[', rest @ ..] = &block[position..] {
            let parameters = rest.iter().take_while(|byte| matches!(byte, b'0'..=b'?')).count();
            code_end = position + "\x1b[m".len() + parameters;
        }
        position >= code_end
    })
}

/// Returns the offset and the bytes of the line that has a match of `length` bytes at `found`.
fn line_around(file: &mut (impl Read + Seek), found: u64, length: usize) -> io::Result<(u64, Vec<u8>)> {
    let is_in_line = |byte: &&u8| !b"\r\n".contains(byte);
    let first = found.saturating_sub(CONTEXT_BYTES as u64);
    let before = read_at(file, first, (found - first) as usize)?.iter().rev().take_while(is_in_line).count();
    let after = read_at(file, found + length as u64, CONTEXT_BYTES)?.iter().take_while(is_in_line).count();
    let offset = found - before as u64;
    Ok((offset, read_at(file, offset, before + length + after)?))
}

fn read_at(file: &mut (impl Read + Seek), offset: u64, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::with_capacity(length);
    file.seek(SeekFrom::Start(offset))?;
    file.take(length as u64).read_to_end(&mut bytes)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn errors_in(content: &str) -> Vec<(u64, String)> {
        let size = content.len() as u64;
        let mut found = Vec::new();
        let mut next = 0;
        while next < size {
            let part = search(&mut io::Cursor::new(content), size, next, "error").unwrap();
            assert!(part.matches.len() <= MATCHES_MAX);
            found.extend(part.matches);
            next = part.searched_to.unwrap();
        }
        found
    }

    #[test]
    fn each_line_is_found_once_also_in_several_turns() {
        assert_eq!(errors_in("a\nan ERROR, error\nb"), [(2, "an ERROR, error".to_owned())]);
        assert_eq!(errors_in(&"error\n".repeat(250)).len(), 250);
        assert!(errors_in("err\nor").is_empty());
    }

    #[test]
    fn a_text_is_found_across_colours() {
        let line = "\x1b[1;31merr\x1b[m\x1b[Kor";
        assert_eq!(errors_in(&format!("\x1b[0ma\n{line}\n\x1b[")), [(6, line.to_owned())]);
    }

    #[test]
    fn a_text_across_two_blocks_is_found_with_a_piece_of_its_long_line() {
        let found = errors_in(&format!("{0}error{0}", "x".repeat(BLOCK_BYTES - 2)));
        assert_eq!(found[0].1, format!("{0}error{0}", "x".repeat(CONTEXT_BYTES)));
    }
}
