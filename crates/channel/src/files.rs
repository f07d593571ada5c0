//! Files that people name: the one reader of texts, and output files whose directories do not exist yet.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read};
use std::path::Path;

use muster_dialect::conf;
use muster_dialect::text::{self, CommentRule};

/// Largest file of a configuration, of hosts or of accounts, bytes.
const TEXT_BYTES_MAX: usize = 64 << 20;

/// Reads a text, and [decodes](text::decode) it.
///
/// # Errors
/// It cannot be read, is too large, or has a byte outside of its comments that is no text.
pub fn read_text(from: impl Read, bytes_max: usize, comments: CommentRule) -> io::Result<String> {
    let bytes = read_at_most(from, bytes_max)?;
    let text = text::decode(&bytes, comments).map_err(|why| io::Error::new(ErrorKind::InvalidData, why))?;
    Ok(text.into_owned())
}

/// [`read_text`] of a file of at most 64 MiB.
///
/// # Errors
/// As there.
///
/// Blocks: it reads the file.
pub fn read_text_file(path: impl AsRef<Path>, comments: CommentRule) -> io::Result<String> {
    read_text(File::open(path)?, TEXT_BYTES_MAX, comments)
}

/// [`read_configuration`] of a file that need not exist.
///
/// # Errors
/// As there. A link that leads to no file is an error too.
///
/// Blocks: it reads the file.
pub fn read_optional_configuration(path: impl AsRef<Path>) -> io::Result<Option<String>> {
    match read_configuration(&path) {
        Err(why) if why.kind() == ErrorKind::NotFound => match fs::read_link(path) {
            Ok(target) => Err(io::Error::other(format!("it is a link to {}, which does not exist", target.display()))),
            Err(_) => Ok(None),
        },
        read => read.map(Some),
    }
}

/// A file like slurm.conf, or a script beside it. Its parser refuses the values that are no text.
///
/// # Errors
/// It cannot be read, or is too large.
///
/// Blocks: it reads the file.
pub fn read_configuration(path: impl AsRef<Path>) -> io::Result<String> {
    let bytes = read_at_most(File::open(&path)?, TEXT_BYTES_MAX)?;
    Ok(conf::text_of_file(&path.as_ref().to_string_lossy(), &bytes))
}

/// Reads to the end.
///
/// # Errors
/// It cannot be read, or is too large, which is [`ErrorKind::InvalidData`].
pub fn read_at_most(from: impl Read, bytes_max: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    from.take(bytes_max as u64 + 1).read_to_end(&mut bytes)?;
    if bytes.len() > bytes_max {
        return Err(io::Error::new(ErrorKind::InvalidData, format!("the file is larger than {bytes_max} bytes")));
    }
    Ok(bytes)
}

/// Opens a file for a job's output, and makes the directories above it that are missing.
///
/// # Errors
/// Those of open(2) and mkdir(2).
///
/// Blocks: it opens the file.
pub fn open_with_directories(path: &Path, options: &OpenOptions) -> io::Result<File> {
    match (options.open(path), path.parent()) {
        (Err(error), Some(directory)) if error.kind() == ErrorKind::NotFound => {
            fs::create_dir_all(directory)?;
            options.open(path)
        }
        (opened, _) => opened,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_without_an_end_is_refused() {
        let endless = read_text(io::repeat(0), 100, text::nowhere).unwrap_err();
        assert_eq!(endless.to_string(), "the file is larger than 100 bytes");
    }
}
