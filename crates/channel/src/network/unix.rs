//! A server's unix socket. Every local user may connect.
//!
//! May wait: it runs before a daemon serves.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::{FileTypeExt, PermissionsExt};
use std::path::Path;

use tokio::net::{UnixListener, UnixStream};

use super::net::{BoxFuture, BoxStream, Listener};
use crate::peers::peer::Peer;

/// Listens at `path`. A socket that nothing listens on is replaced; any other file stays.
pub async fn listen_unix(path: &Path) -> io::Result<Box<dyn Listener>> {
    Ok(Box::new(bind_unix(path).await?))
}

pub(crate) async fn bind_unix(path: &Path) -> io::Result<UnixListener> {
    let is_socket = fs::symlink_metadata(path).is_ok_and(|file| file.file_type().is_socket());
    if is_socket && UnixStream::connect(path).await.is_err_and(|why| why.kind() == io::ErrorKind::ConnectionRefused) {
        fs::remove_file(path)?;
    }
    let listener = UnixListener::bind(path)?;
    fs::set_permissions(path, Permissions::from_mode(0o666))?;
    Ok(listener)
}

impl Listener for UnixListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxStream, Peer)>> {
        Box::pin(async move {
            let (stream, _) = UnixListener::accept(self).await?;
            Ok((Box::new(stream) as BoxStream, Peer::plain("127.0.0.1:0".to_owned())))
        })
    }

    fn address(&self) -> io::Result<String> {
        Ok(self.local_addr()?.as_pathname().map(|path| path.display().to_string()).unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_a_socket_without_a_server_is_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let (socket, file) = (folder.path().join("socket"), folder.path().join("file"));
        let first = listen_unix(&socket).await.unwrap();
        assert!(listen_unix(&socket).await.is_err());
        drop(first);
        assert!(listen_unix(&socket).await.is_ok());
        fs::write(&file, "kept").unwrap();
        assert!(listen_unix(&file).await.is_err());
        assert_eq!(fs::read(&file).unwrap(), b"kept");
    }
}
