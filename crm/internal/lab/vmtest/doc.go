// Package vmtest tests labs of virtual machines, and clusters on them, through the command line.
//
// The tests named TestLab… cover the lab's commands, faults and cleanup. Those named TestStack… check
// that a cluster keeps its promises on real kernels. They need root, QEMU and the image that
// 'crm lab image' builds, but no network. They run one at a time, because each can occupy two CPUs.
package vmtest
