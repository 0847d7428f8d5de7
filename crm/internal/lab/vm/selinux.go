package vm

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// selinuxParameters replace the default security modules. With auditing, denials appear in dmesg.
const selinuxParameters = "lsm=selinux audit=1"

// loginContext makes the agent run commands in the context that root has after a login.
const loginContext = "[Service]\nSELinuxContext=unconfined_u:unconfined_r:unconfined_t:s0-s0:c0.c1023\n"

// prepareSELinux labels /usr/local below root, because systemd cannot start the agent from unlabeled files.
func prepareSELinux(root string) error {
	if err := hosts.WriteFiles(root, []hosts.File{{Path: units + "lab-agent.service.d/selinux.conf", Data: []byte(loginContext)}}); err != nil {
		return err
	}
	return filepath.WalkDir(root+usrLocal, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		label := "system_u:object_r:" + selinuxType(strings.TrimPrefix(path, root)) + ":s0"
		return os.NewSyscallError("lsetxattr", unix.Lsetxattr(path, "security.selinux", []byte(label), 0))
	})
}

func selinuxType(path string) string {
	within := func(dir string) bool { return strings.HasPrefix(path+"/", dir) }
	switch {
	case path == agentProgram || within(usrLocal+"/bin/") || within(usrLocal+"/sbin/"):
		return "bin_t"
	case within(units):
		return "systemd_unit_t"
	case within(usrLocal + "/lib/"):
		return "lib_t"
	}
	return "usr_t"
}
