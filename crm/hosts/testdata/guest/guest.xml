<domain type="qemu">
  <name>guest</name>
  <uuid>6f1d0c52-93b7-4a0e-8c41-27d5e8a9b310</uuid>
  <memory unit="MiB">160</memory>
  <os>
    <type arch="x86_64" machine="pc">hvm</type>
    <kernel>/etc/guests/kernel</kernel>
    <initrd>/etc/guests/initramfs</initrd>
    <!-- The parameters after "quiet" shorten an emulated boot. -->
    <cmdline>console=ttyS0 i8042.nokbd i8042.noaux quiet nokaslr norandmaps mitigations=off no_timer_check nowatchdog cryptomgr.notests noreplace-smp rodata=off initcall_blacklist=tracer_init_tracefs,trace_eval_init,ftrace_check_for_weak_functions,slab_sysfs_init</cmdline>
  </os>
  <features><acpi/></features>
  <devices>
    <emulator>/usr/bin/qemu-system-x86_64</emulator>
    <disk type="block" device="disk">
      <driver name="qemu" type="raw" cache="none" error_policy="stop"/>
      <source dev="/dev/shared"/>
      <target dev="vda" bus="virtio"/>
    </disk>
    <interface type="bridge">
      <mac address="52:54:00:77:01:64"/>
      <source bridge="br0"/>
      <model type="virtio"/>
      <driver name="qemu"/>
      <rom enabled="no"/>
    </interface>
    <serial type="file"><source path="/var/log/libvirt/qemu/console.log"/></serial>
    <controller type="usb" model="none"/>
    <memballoon model="none"/>
  </devices>
</domain>
