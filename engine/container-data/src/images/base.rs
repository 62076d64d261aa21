//! Distributions: the shells, tools and files that images build on.
//!
//! Models: the applets of busybox 1.36's default configuration; the packages of `debian:trixie-slim` (coreutils,
//! util-linux, findutils, grep, sed, gzip, tar, diffutils, mawk, perl-base, apt …), Alpine 3.23 and Red Hat's minimal
//! images. Programs that are not simulated are there, too, and say so.

use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};

use crate::files::{Node, Tree};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Base {
    /// Neither a shell nor tools: `scratch` and distroless images.
    #[default]
    None,
    Busybox,
    Alpine,
    Debian,
    Ubuntu,
    /// Red Hat and its relatives.
    Redhat,
}

/// Busybox by directory, as Alpine links it.
const BIN: &str = "\
    arch ash base32 base64 cat chattr chgrp chmod chown cp cpio cttyhack date dd df dmesg dnsdomainname echo ed egrep \
    false fatattr fgrep fsync getopt grep gunzip gzip hostname hush ionice ipcalc kill link linux32 linux64 ln login \
    ls lsattr lzop mkdir mknod mktemp more mount mountpoint mt mv netstat nice pidof ping ping6 printenv ps pwd \
    resume rev rm rmdir run-parts sed setarch setpriv setserial sh sleep stat stty su sync tar touch true umount \
    uname usleep vi watch zcat";
const SBIN: &str = "\
    acpid adjtimex arp blkid blockdev bootchartd depmod devmem fbsplash fdisk findfs freeramdisk fsck fsck.minix \
    fstrim getty halt hdparm hwclock ifconfig ifdown ifenslave ifup init insmod ip ipneigh iptunnel klogd loadkmap \
    logread losetup lsmod mdev mkdosfs mke2fs mkfs.ext2 mkfs.minix mkfs.vfat mkswap modinfo modprobe nameif \
    pivot_root poweroff raidautorun reboot rmmod route run-init runlevel setconsole slattach start-stop-daemon \
    sulogin swapoff swapon switch_root sysctl syslogd tc tunctl udhcpc uevent vconfig watchdog zcip";
const USR_BIN: &str = "\
    [ [[ ascii awk basename bc beep blkdiscard bunzip2 bzcat bzip2 cal chrt chvt cksum clear cmp comm crc32 crontab \
    cut dc deallocvt diff dirname dos2unix du dumpleases eject env envuidgid expand expr factor fallocate fgconsole \
    find flock fold free ftpget ftpput fuser groups hd head hexdump hexedit hostid id install ipcrm ipcs killall last \
    less logger logname lpq lpr lsof lspci lsscsi lsusb lzcat lzma md5sum mesg microcom mkfifo mkpasswd nc nl nmeter \
    nohup nproc nsenter nslookup od openvt passwd paste patch pgrep pkill pmap printf pscan pstree pwdx readlink \
    realpath renice reset resize rpm2cpio runsv runsvdir rx script seq setfattr setkeycodes setsid setuidgid sha1sum \
    sha256sum sha3sum sha512sum shred shuf smemcap softlimit sort split ssl_client strings sum svc svok tac tail \
    taskset tcpsvd tee telnet test tftp time timeout top tr traceroute traceroute6 tree truncate ts tsort tty ttysize \
    udhcpc6 udpsvd unexpand uniq unit unix2dos unlink unlzma unshare unxz unzip uptime users uudecode uuencode vlock \
    volname w wall wc wget which who whoami whois xargs xxd xz xzcat yes";
const USR_SBIN: &str = "\
    addgroup adduser arping brctl chat chpasswd chroot crond delgroup dhcprelay dnsd ether-wake fakeidentd fbset \
    fdformat fsfreeze ftpd httpd i2cdetect i2cdump i2cget i2cset i2ctransfer ifplugd inetd killall5 loadfont lpd \
    mim nanddump nandwrite nbd-client nologin ntpd partprobe popmaildir powertop rdate rdev readahead \
    readprofile remove-shell rtcwake seedrng sendmail setfont setlogcons svlogd telnetd tftpd ubirename \
    ubiupdatevol udhcpd";
/// Coreutils.
const GNU: &str = "\
    [ arch b2sum base32 base64 basename basenc cat chcon chgrp chmod chown cksum comm cp csplit cut date dd df \
    dir dircolors dirname du echo env expand expr factor false fmt fold groups head hostid id install join link \
    ln logname ls md5sum mkdir mkfifo mknod mktemp mv nice nl nohup nproc numfmt od paste pathchk pinky pr \
    printenv printf ptx pwd readlink realpath rm rmdir runcon seq sha1sum sha224sum sha256sum sha384sum \
    sha512sum shred shuf sleep sort split stat stdbuf stty sum sync tac tail tee test timeout touch tr true \
    truncate tsort tty uname unexpand uniq unlink users vdir wc who whoami yes";
/// What else is in `/usr/bin` of Debian.
const DEBIAN: &str = "\
    apt apt-cache apt-config apt-get apt-mark awk bash chage chrt chsh clear cmp dash diff diff3 dmesg \
    dnsdomainname dpkg dpkg-deb dpkg-query egrep faillog fallocate fgrep find findmnt flock getconf getent \
    getopt gpasswd grep gunzip gzip hostname iconv infocmp ionice ipcs last ldd locale login lsblk lscpu mawk \
    mcookie mesg more mount mountpoint namei newgrp nsenter passwd perl pidof prlimit rbash reset rev run-parts \
    sdiff sed setpriv setsid sh su tar taskset tempfile tput tset umount uncompress unshare whereis which xargs \
    zcat zgrep";
/// The same for minimal images of Red Hat.
const REDHAT: &str = "\
    awk bash cmp curl diff egrep fgrep find gawk getconf getent grep gunzip gzip ldd locale microdnf mount rpm \
    sed setpriv setsid sh su tar umount xargs zcat";

const DEBIAN_USERS: &str = "\
root:x:0:0:root:/root:/bin/bash
daemon:x:1:1:daemon:/usr/sbin:/usr/sbin/nologin
bin:x:2:2:bin:/bin:/usr/sbin/nologin
sys:x:3:3:sys:/dev:/usr/sbin/nologin
sync:x:4:65534:sync:/bin:/bin/sync
games:x:5:60:games:/usr/games:/usr/sbin/nologin
man:x:6:12:man:/var/cache/man:/usr/sbin/nologin
lp:x:7:7:lp:/var/spool/lpd:/usr/sbin/nologin
mail:x:8:8:mail:/var/mail:/usr/sbin/nologin
news:x:9:9:news:/var/spool/news:/usr/sbin/nologin
uucp:x:10:10:uucp:/var/spool/uucp:/usr/sbin/nologin
proxy:x:13:13:proxy:/bin:/usr/sbin/nologin
www-data:x:33:33:www-data:/var/www:/usr/sbin/nologin
backup:x:34:34:backup:/var/backups:/usr/sbin/nologin
list:x:38:38:Mailing List Manager:/var/list:/usr/sbin/nologin
irc:x:39:39:ircd:/run/ircd:/usr/sbin/nologin
_apt:x:42:65534::/nonexistent:/usr/sbin/nologin
nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin
";
const DEBIAN_GROUPS: &str = "\
root:x:0:\ndaemon:x:1:\nbin:x:2:\nsys:x:3:\nadm:x:4:\ntty:x:5:\ndisk:x:6:\nlp:x:7:\nmail:x:8:\nnews:x:9:\nuucp:x:10:\n\
man:x:12:\nproxy:x:13:\nwww-data:x:33:\nbackup:x:34:\nshadow:x:42:\nstaff:x:50:\ngames:x:60:\nusers:x:100:\n\
nogroup:x:65534:\n";
const ALPINE_USERS: &str = "\
root:x:0:0:root:/root:/bin/sh
bin:x:1:1:bin:/bin:/sbin/nologin
daemon:x:2:2:daemon:/sbin:/sbin/nologin
lp:x:4:7:lp:/var/spool/lpd:/sbin/nologin
sync:x:5:0:sync:/sbin:/bin/sync
shutdown:x:6:0:shutdown:/sbin:/sbin/shutdown
halt:x:7:0:halt:/sbin:/sbin/halt
mail:x:8:12:mail:/var/mail:/sbin/nologin
news:x:9:13:news:/usr/lib/news:/sbin/nologin
uucp:x:10:14:uucp:/var/spool/uucppublic:/sbin/nologin
cron:x:16:16:cron:/var/spool/cron:/sbin/nologin
ftp:x:21:21::/var/lib/ftp:/sbin/nologin
sshd:x:22:22:sshd:/dev/null:/sbin/nologin
games:x:35:35:games:/usr/games:/sbin/nologin
ntp:x:123:123:NTP:/var/empty:/sbin/nologin
guest:x:405:100:guest:/dev/null:/sbin/nologin
nobody:x:65534:65534:nobody:/:/sbin/nologin
";
const ALPINE_GROUPS: &str = "\
root:x:0:root\nbin:x:1:root,bin,daemon\ndaemon:x:2:root,bin,daemon\nsys:x:3:root,bin\nadm:x:4:root,daemon\ntty:x:5:\n\
disk:x:6:root\nlp:x:7:lp\nkmem:x:9:\nwheel:x:10:root\nmail:x:12:mail\nnews:x:13:news\nuucp:x:14:uucp\ncron:x:16:cron\n\
audio:x:18:\ndialout:x:20:root\nftp:x:21:\nsshd:x:22:\ninput:x:23:\ntape:x:26:root\nvideo:x:27:root\ngames:x:35:\n\
www-data:x:82:\nusers:x:100:games\nntp:x:123:\nnogroup:x:65533:\nnobody:x:65534:\n";
const BUSYBOX_USERS: &str = "\
root:x:0:0:root:/root:/bin/sh
daemon:x:1:1:daemon:/usr/sbin:/bin/false
bin:x:2:2:bin:/bin:/bin/false
sys:x:3:3:sys:/dev:/bin/false
sync:x:4:100:sync:/bin:/bin/sync
mail:x:8:8:mail:/var/spool/mail:/bin/false
www-data:x:33:33:www-data:/var/www:/bin/false
operator:x:37:37:Operator:/var:/bin/false
nobody:x:65534:65534:nobody:/home:/bin/false
";
const BUSYBOX_GROUPS: &str = "\
root:x:0:\ndaemon:x:1:\nbin:x:2:\nsys:x:3:\nadm:x:4:\ntty:x:5:\ndisk:x:6:\nwheel:x:10:root\nmail:x:8:\nwww-data:x:33:\n\
operator:x:37:\nusers:x:100:\nnobody:x:65534:\n";

const DEBIAN_RELEASE: &str = "\
PRETTY_NAME=\"Debian GNU/Linux 13 (trixie)\"
NAME=\"Debian GNU/Linux\"
VERSION_ID=\"13\"
VERSION=\"13 (trixie)\"
VERSION_CODENAME=trixie
ID=debian
HOME_URL=\"https://www.debian.org/\"
SUPPORT_URL=\"https://www.debian.org/support\"
BUG_REPORT_URL=\"https://bugs.debian.org/\"
";
const UBUNTU_RELEASE: &str = "\
PRETTY_NAME=\"Ubuntu 24.04.3 LTS\"
NAME=\"Ubuntu\"
VERSION_ID=\"24.04\"
VERSION=\"24.04.3 LTS (Noble Numbat)\"
VERSION_CODENAME=noble
ID=ubuntu
ID_LIKE=debian
HOME_URL=\"https://www.ubuntu.com/\"
SUPPORT_URL=\"https://help.ubuntu.com/\"
BUG_REPORT_URL=\"https://bugs.launchpad.net/ubuntu/\"
PRIVACY_POLICY_URL=\"https://www.ubuntu.com/legal/terms-and-policies/privacy-policy\"
UBUNTU_CODENAME=noble
LOGO=ubuntu-logo
";
const ALPINE_RELEASE: &str = "\
NAME=\"Alpine Linux\"
ID=alpine
VERSION_ID=3.23.0
PRETTY_NAME=\"Alpine Linux v3.23\"
HOME_URL=\"https://alpinelinux.org/\"
BUG_REPORT_URL=\"https://gitlab.alpinelinux.org/alpine/aports/-/issues\"
";
const REDHAT_RELEASE: &str = "\
NAME=\"Oracle Linux Server\"
VERSION=\"9.6\"
ID=\"ol\"
ID_LIKE=\"fedora\"
VERSION_ID=\"9.6\"
PRETTY_NAME=\"Oracle Linux Server 9.6\"
";

impl Base {
    /// The files of the distribution, which are made once.
    pub fn tree(self) -> Arc<Tree> {
        static TREES: [OnceLock<Arc<Tree>>; 6] = [const { OnceLock::new() }; 6];
        TREES[self as usize].get_or_init(|| Arc::new(self.build())).clone()
    }

    /// The languages whose interpreters the distribution brings.
    pub(super) fn languages(self) -> &'static [&'static str] {
        match self {
            Base::None | Base::Busybox | Base::Alpine => &[],
            Base::Debian | Base::Ubuntu => &["bash", "perl"],
            Base::Redhat => &["bash"],
        }
    }

    /// The texts of `/etc/passwd` and `/etc/group`.
    pub(super) fn accounts(self) -> (&'static str, &'static str) {
        match self {
            Base::None | Base::Busybox => (BUSYBOX_USERS, BUSYBOX_GROUPS),
            Base::Alpine => (ALPINE_USERS, ALPINE_GROUPS),
            Base::Debian | Base::Ubuntu | Base::Redhat => (DEBIAN_USERS, DEBIAN_GROUPS),
        }
    }

    fn build(self) -> Tree {
        let mut tree = Tree::default();
        let (users, groups) = self.accounts();
        let (folders, release) = match self {
            Base::None => ("dev etc proc sys", ""),
            Base::Busybox => ("bin dev etc home lib proc root sys tmp usr var", ""),
            Base::Alpine => (
                "bin dev etc home lib media mnt opt proc root run sbin srv sys tmp usr var usr/bin usr/sbin usr/local/bin var/lib var/log var/tmp",
                ALPINE_RELEASE,
            ),
            Base::Debian | Base::Ubuntu | Base::Redhat => (
                "boot dev etc home media mnt opt proc root run srv sys tmp usr var usr/bin usr/lib usr/sbin usr/local/bin var/lib var/log var/tmp",
                match self {
                    Base::Debian => DEBIAN_RELEASE,
                    Base::Ubuntu => UBUNTU_RELEASE,
                    _ => REDHAT_RELEASE,
                },
            ),
        };
        folders.split(' ').for_each(|folder| tree.put(folder, Node::directory()));
        if self != Base::None {
            tree.put("/tmp", Node { mode: 0o1777, ..Node::directory() });
            tree.put("/root", Node { mode: 0o700, ..Node::directory() });
        }
        tree.put("/etc/passwd", Node::file(users, 0o644));
        tree.put("/etc/group", Node::file(groups, 0o644));
        tree.put("/etc/nsswitch.conf", Node::file("hosts: files dns\n", 0o644));
        if !release.is_empty() {
            tree.put("/etc/os-release", Node::file(release, 0o644));
        }
        self.programs(&mut tree);
        super::stamp(&mut tree, Tree::ROOT);
        tree
    }

    fn programs(self, tree: &mut Tree) {
        let mut add = |folder: &str, names: &str, node: &dyn Fn(&str) -> Node| {
            names.split_whitespace().for_each(|name| tree.put(&format!("{folder}/{name}"), node(name)));
        };
        let own = |name: &str| Node::binary(name, 60_000);
        let link = |_: &str| Node::link("/bin/busybox");
        match self {
            Base::None => {}
            Base::Busybox => {
                let applet = |_: &str| Node::binary("busybox", 1_100_000);
                add("/bin", "busybox", &applet);
                [BIN, SBIN, USR_BIN, USR_SBIN].into_iter().for_each(|names| add("/bin", names, &applet));
            }
            Base::Alpine => {
                add("/bin", "busybox", &|_| Node::binary("busybox", 808_712));
                let folders = [("/bin", BIN), ("/sbin", SBIN), ("/usr/bin", USR_BIN), ("/usr/sbin", USR_SBIN)];
                folders.into_iter().for_each(|(folder, names)| add(folder, names, &link));
                add("/sbin", "apk", &own);
                add("/usr/bin", "getent ldd iconv", &own);
            }
            Base::Debian | Base::Ubuntu => {
                add("/usr/bin", GNU, &own);
                add("/usr/bin", DEBIAN, &own);
            }
            Base::Redhat => {
                add("/usr/bin", GNU, &own);
                add("/usr/bin", REDHAT, &own);
            }
        }
        if matches!(self, Base::Debian | Base::Ubuntu | Base::Redhat) {
            for name in ["bin", "lib", "sbin"] {
                tree.put(&format!("/{name}"), Node::link(&format!("usr/{name}")));
            }
        }
        if matches!(self, Base::Debian | Base::Ubuntu) {
            tree.put(
                "/etc/debian_version",
                Node::file(if self == Base::Debian { "13.1\n" } else { "trixie/sid\n" }, 0o644),
            );
        }
        if self == Base::Alpine {
            tree.put("/etc/alpine-release", Node::file("3.23.0\n", 0o644));
        }
    }
}
