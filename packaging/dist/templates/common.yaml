version: "{{.Version}}"
version_schema: none
release: "1"
mtime: {{.Time.Format "2006-01-02T15:04:05Z"}}
section: admin
priority: optional
maintainer: {{printf "%q" .Maintainer}}
homepage: https://github.com/holdfast-ha/holdfast
license: Apache-2.0
umask: 0o022
