name: holdfast-tools
arch: all
{{template "common.yaml" .}}
description: |-
  Pacemaker's commands, answered by Holdfast
  Links such as crm_mon, cibadmin and pcs, for scripts and monitoring that were
  written for Pacemaker. This package cannot be installed beside Pacemaker.
depends: [holdfast]
contents:
{{- range .Tools}}
  - {src: /usr/bin/crm, dst: /usr/sbin/{{.}}, type: symlink, packager: rpm}
  - {src: ../bin/crm, dst: /usr/sbin/{{.}}, type: symlink, packager: deb}
  - {src: crm.8holdfast.gz, dst: /usr/share/man/man8/{{.}}.8.gz, type: symlink}
{{- end}}
  - {src: {{.Stage}}/copyright, dst: /usr/share/doc/holdfast-tools/copyright, packager: deb}
  - {src: {{.Stage}}/changelog.gz, dst: /usr/share/doc/holdfast-tools/changelog.Debian.gz, packager: deb}
overrides:
  deb:
    conflicts: [pacemaker, pacemaker-cli-utils, pacemaker-remote, corosync, pcs]
    scripts:
      preremove: packaging/deb/tools-prerm
  rpm:
    conflicts: [pacemaker, pacemaker-cli, pacemaker-remote, corosync, pcs]
