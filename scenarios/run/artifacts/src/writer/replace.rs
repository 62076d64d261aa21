//! Replaces one file atomically: a reader sees the old or the new one, and an interrupted run leaves no truncated file.

use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::Path;

use atomic_write_file::AtomicWriteFile;

/// Replaces a file by what `fill` writes; if that fails, the old file stays. It keeps its permissions, and missing
/// folders are created.
pub(super) fn fill_whole(path: &Path, fill: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
    if is_stream(path) {
        return fill(&mut File::create(path)?);
    }

    // A link to a file stays a link: the file it leads to is replaced.
    let path = if path.is_symlink() { path.canonicalize()? } else { path.to_path_buf() };
    path.parent().map_or(Ok(()), fs::create_dir_all)?;

    let old = fs::metadata(&path).ok().filter(fs::Metadata::is_file);
    #[cfg_attr(not(unix), expect(unused_mut, reason = "only Unix has modes"))]
    let mut options = AtomicWriteFile::options();
    #[cfg(unix)]
    if old.is_some() {
        use atomic_write_file::unix::OpenOptionsExt;
        // The library would fail where a file system has no permissions, or where root may not give a file away.
        options.preserve_mode(false).preserve_owner(false);
        // Others must not open the new file before it has the permissions of the old one.
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    }
    let file = options.open(&path)?;
    if let Some(old) = old {
        copy_access(&old, file.as_file());
    }

    let mut out = BufWriter::new(file);
    fill(&mut out)?;
    out.into_inner().map_err(io::IntoInnerError::into_error)?.commit()
}

/// Gives a new file the permissions and the owner of the one that it replaces, as far as the system allows.
pub(super) fn copy_access(old: &fs::Metadata, new: &File) {
    #[cfg(unix)]
    {
        use std::os::unix::fs::{MetadataExt, fchown};
        // Only root can give a file away; a member of the group can keep that.
        let _ = fchown(new, Some(old.uid()), Some(old.gid())).or_else(|_| fchown(new, None, Some(old.gid())));
    }
    let _ = new.set_permissions(old.permissions());
}

/// Whether the path is a device or a pipe, which cannot be replaced by renaming. `/dev/stdout` and `/dev/fd/1` stand
/// for what the process has opened, even if that is a file.
fn is_stream(path: &Path) -> bool {
    path.parent().is_some_and(|folder| folder == Path::new("/dev") || folder.ends_with("fd") && is_of_system(folder))
        || fs::metadata(path).is_ok_and(|found| !found.is_file() && !found.is_dir())
}

fn is_of_system(folder: &Path) -> bool {
    folder == Path::new("/dev/fd") || folder.starts_with("/proc")
}

#[cfg(test)]
#[expect(clippy::disallowed_methods, reason = "what was written is read again")]
mod tests {
    use super::*;

    fn write_whole(path: impl AsRef<Path>, bytes: impl AsRef<[u8]>) -> io::Result<()> {
        fill_whole(path.as_ref(), |out| out.write_all(bytes.as_ref()))
    }

    fn directory(name: &str) -> std::path::PathBuf {
        let directory = std::env::temp_dir().join(format!("wavetank-output-{}-{name}", std::process::id()));
        fs::create_dir_all(&directory).unwrap();
        directory
    }

    #[test]
    fn creates_parents_replaces_and_leaves_nothing_else() {
        let root = directory("ok");
        let path = root.join("a/b/chart.svg");
        write_whole(&path, "first").unwrap();
        write_whole(&path, b"second").unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), "second");
        assert_eq!(fs::read_dir(path.parent().unwrap()).unwrap().count(), 1);
        fs::remove_dir_all(root).unwrap();
    }

    #[test]
    fn a_folder_in_the_way_is_an_error_and_no_temporary_file_stays() {
        let root = directory("error");
        let path = root.join("taken");
        fs::create_dir_all(path.join("not-empty")).unwrap();
        assert!(write_whole(&path, "x").is_err());
        assert_eq!(fs::read_dir(&root).unwrap().count(), 1);
        fs::remove_dir_all(root).unwrap();
    }

    #[test]
    fn a_file_that_cannot_be_filled_leaves_the_old_one_and_nothing_else() {
        let root = directory("half");
        let path = root.join("x.txt");
        write_whole(&path, "old").unwrap();
        assert!(fill_whole(&path, |out| out.write_all(b"half").and(Err(io::ErrorKind::Other.into()))).is_err());
        assert_eq!((fs::read_to_string(&path).unwrap().as_str(), fs::read_dir(&root).unwrap().count()), ("old", 1));
        fs::remove_dir_all(root).unwrap();
    }

    #[cfg(unix)]
    #[test]
    fn a_link_stays_a_link_and_its_file_keeps_its_permissions() {
        use std::os::unix::fs::PermissionsExt;
        let root = directory("link");
        std::os::unix::fs::symlink("chart.svg", root.join("latest.svg")).unwrap();
        fs::write(root.join("chart.svg"), "old").unwrap();
        fs::set_permissions(root.join("chart.svg"), fs::Permissions::from_mode(0o640)).unwrap();
        write_whole(root.join("latest.svg"), "new").unwrap();
        assert_eq!(root.join("chart.svg").metadata().unwrap().permissions().mode() & 0o777, 0o640);
        assert!(root.join("latest.svg").is_symlink());
        assert_eq!(fs::read_to_string(root.join("chart.svg")).unwrap(), "new");
        fs::remove_dir_all(root).unwrap();
    }

    #[test]
    fn only_devices_and_open_files_are_streams() {
        let paths = ["/dev/stdout", "/dev/fd/7", "/proc/self/fd/1", "/dev/shm/a.svg", "/dev/shm/fd/a.svg", "fd/a.svg"];
        assert_eq!(paths.map(|path| is_stream(Path::new(path))), [true, true, true, false, false, false]);
    }

    #[test]
    fn path_without_a_file_name_is_an_error() {
        assert!(write_whole("..", "x").is_err());
    }
}
