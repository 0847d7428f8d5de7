package testenv

import (
	"os"
	"testing"
)

// Conda returns the directory of a package that packaging/install-test-packages installs from conda-forge.
func Conda(t testing.TB, name string) string {
	t.Helper()
	dir := CondaDir + name
	if _, err := os.Stat(dir + "/bin"); err != nil {
		Missing(t, "needs %s from conda-forge (packaging/install-test-packages, with micromamba)", name)
	}
	return dir
}

// CondaDir holds those packages, and MySQL is the usual one of that database.
const (
	CondaDir = "/opt/holdfast-test/"
	MySQL    = "mysql-8.4.2"
)

// InstallMySQL is a script for a test host. It replaces MariaDB by the MySQL in directory $1,
// with a configuration like Ubuntu's and small buffers.
const InstallMySQL = `ln -sf $1/bin/mysqld /usr/sbin/; ln -sf $1/bin/mysql /usr/bin/
rm -rf /var/lib/mysql/* /etc/mysql/my.cnf; install -d -o mysql /run/mysqld
cat >/etc/mysql/my.cnf <<END
[client]
socket = /run/mysqld/mysqld.sock
[mysqld]
basedir = $1
user = mysql
datadir = /var/lib/mysql
socket = /run/mysqld/mysqld.sock
bind-address = 127.0.0.1
innodb_buffer_pool_size = 32M
innodb_redo_log_capacity = 8M
END`
