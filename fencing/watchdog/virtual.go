package watchdog

import (
	"io/fs"
	"slices"
	"strings"
)

// hypervisors are the vendor names of virtual machines, for processors that have no hypervisor flag.
var hypervisors = []string{"QEMU", "KVM", "VMware", "Xen", "innotek", "VirtualBox", "Parallels", "Bochs", "Amazon EC2", "Google", "OpenStack", "oVirt", "Nutanix", "Alibaba"}

// Virtual says by what a machine shows that it is a virtual one; "" if it does
// not. root is its file system, os.DirFS("/").
func Virtual(root fs.FS) string {
	if kind := line(root, "sys/hypervisor/type"); kind != "" {
		return kind
	}
	cpus, err := fs.ReadFile(root, "proc/cpuinfo")
	if err == nil && slices.Contains(strings.Fields(string(cpus)), "hypervisor") {
		return "its CPU reports a hypervisor"
	}
	for _, name := range []string{"sys_vendor", "product_name", "bios_vendor"} {
		text := line(root, "sys/class/dmi/id/"+name)
		if slices.ContainsFunc(hypervisors, func(h string) bool { return strings.HasPrefix(text, h) }) {
			return text
		}
	}
	return ""
}

func line(root fs.FS, path string) string {
	text, err := fs.ReadFile(root, path)
	if err != nil {
		return "" // machines differ in what they tell
	}
	return strings.TrimSpace(string(text))
}
