name: holdfast
arch: {{.Arch}}
{{template "common.yaml" .}}
description: |-
  high-availability cluster manager
  Holdfast keeps services running on a cluster of machines: addresses, mounts,
  systemd units and databases. It fences a lost machine before its services
  start elsewhere, and runs the resource and fence agents of Pacemaker.
suggests: [resource-agents, fence-agents]
# This spam filter has a /usr/bin/crm too.
conflicts: [crm114]
# crmsh owns /usr/sbin/crm, crm.8 and the completion named "crm". These paths differ, so that
# both can be installed while a cluster is adopted.
contents:
  - {src: {{.Stage}}/crm, dst: /usr/bin/crm, file_info: {mode: 0o755}}
  - {src: packaging/hooks, dst: /usr/lib/holdfast/hooks, file_info: {mode: 0o755}}
  - {src: {{.Stage}}/holdfast.service, dst: /usr/lib/systemd/system/holdfast.service}
  - {src: {{.Stage}}/holdfast-witness.service, dst: /usr/lib/systemd/system/holdfast-witness.service}
  - {src: packaging/firewalld/holdfast.xml, dst: /usr/lib/firewalld/services/holdfast.xml}
  - {src: packaging/firewalld/holdfast-witness.xml, dst: /usr/lib/firewalld/services/holdfast-witness.xml}
  - {src: packaging/monitoring/alerts.yml, dst: /usr/share/holdfast/monitoring/alerts.yml}
  - {src: packaging/monitoring/grafana-dashboard.json, dst: /usr/share/holdfast/monitoring/grafana-dashboard.json}
  - {src: packaging/needrestart/holdfast.conf, dst: /etc/needrestart/conf.d/holdfast.conf, type: config|noreplace}
  - {src: {{.Stage}}/crm.8.gz, dst: /usr/share/man/man8/crm.8holdfast.gz}
  - {src: crm.8holdfast.gz, dst: /usr/share/man/man8/holdfast.8.gz, type: symlink}
  - {src: {{.Stage}}/crm.bash, dst: /usr/share/bash-completion/completions/crm.bash}
  - {src: {{.Stage}}/_crm, dst: /usr/share/zsh/vendor-completions/_crm, packager: deb}
  - {src: {{.Stage}}/_crm, dst: /usr/share/zsh/site-functions/_crm, packager: rpm}
  - {src: {{.Stage}}/crm.fish, dst: /usr/share/fish/vendor_completions.d/crm.fish}
  - {src: packaging/systemd/holdfast.service.d/10-options.conf.example, dst: /usr/share/doc/holdfast/examples/10-options.conf}
  - {src: {{.Stage}}/copyright, dst: /usr/share/doc/holdfast/copyright, packager: deb}
  - {src: {{.Stage}}/changelog.gz, dst: /usr/share/doc/holdfast/changelog.Debian.gz, packager: deb}
  - {src: packaging/deb/lintian-overrides, dst: /usr/share/lintian/overrides/holdfast, packager: deb}
  - {src: LICENSE, dst: /usr/share/licenses/holdfast/LICENSE, type: license, packager: rpm}
  - {dst: /usr/lib/holdfast, type: dir}
  - {dst: /usr/lib/holdfast/fence, type: dir}
  - {dst: /var/lib/holdfast, type: dir, file_info: {mode: 0o700}}
  - {dst: /var/lib/holdfast/secrets, type: dir, file_info: {mode: 0o700}}
overrides:
  deb:
    scripts:
      postinstall: packaging/deb/postinst
      preremove: packaging/deb/prerm
      postremove: packaging/deb/postrm
  rpm:
    depends: [systemd, grep]
    scripts:
      postinstall: packaging/rpm/post
      preremove: packaging/rpm/preun
      postremove: packaging/rpm/postun
