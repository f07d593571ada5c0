//! SELinux contexts and AppArmor profiles. A label counts from the next exec(2) of this thread and of its children, and the
//! kernel fails an exec that cannot get it: see `attr/exec` in proc(5).

use std::fs;
use std::io;
use std::path::Path;

const EXEC: &str = "/proc/thread-self/attr/exec";
/// From Linux 5.8.
const APPARMOR_EXEC: &str = "/proc/thread-self/attr/apparmor/exec";

#[derive(Clone, Copy)]
pub(crate) enum SecurityLabel<'a> {
    SeLinux(&'a str),
    AppArmor(&'a str),
}

impl SecurityLabel<'_> {
    pub(crate) fn set_for_exec(self) -> Result<(), String> {
        match self {
            Self::SeLinux(context) => {
                set_context(context).map_err(|e| format!("cannot set the SELinux context {context:?}: {e}"))
            }
            Self::AppArmor(profile) => {
                set_profile(profile).map_err(|e| format!("cannot set the AppArmor profile {profile:?}: {e}"))
            }
        }
    }

    /// Tries it in a thread that executes nothing. If no thread can be started, only the tasks find out.
    pub(crate) fn check(self) -> Result<(), String> {
        std::thread::scope(|scope| {
            let trial = std::thread::Builder::new().spawn_scoped(scope, || self.set_for_exec());
            trial.map_or(Ok(()), |trial| trial.join().expect("it does not panic"))
        })
    }
}

fn set_context(context: &str) -> io::Result<()> {
    // Otherwise the attribute belongs to another security module.
    if !Path::new("/sys/fs/selinux/enforce").try_exists()? {
        return Err(io::Error::other("SELinux is not enabled"));
    }
    fs::write(EXEC, context)?;
    // Without a policy the kernel accepts any text. One that begins with NUL or a line break means "no context".
    if fs::read(EXEC)?.contains(&b':') { Ok(()) } else { Err(io::Error::other("the kernel has ignored it")) }
}

fn set_profile(profile: &str) -> io::Result<()> {
    match fs::read("/sys/module/apparmor/parameters/enabled") {
        Ok(flag) if flag.starts_with(b"Y") => {}
        Err(e) if e.kind() != io::ErrorKind::NotFound => return Err(e),
        _ => return Err(io::Error::other("AppArmor is not enabled")),
    }
    let written =
        fs::write(if Path::new(APPARMOR_EXEC).exists() { APPARMOR_EXEC } else { EXEC }, format!("exec {profile}"));
    written.map_err(|e| if e.kind() == io::ErrorKind::NotFound { io::Error::other("it is not loaded") } else { e })
}
