package secretive

import "testing"

// TestName has the names that agents of Debian's resource-agents and
// fence-agents give to parameters, and those of alert scripts.
func TestName(t *testing.T) {
	for _, name := range []string{
		"password", "passwd", "admin_password", "monpassword", "replication_passwd", "snmp_priv_passwd", "secret", "secret_key", "access_key",
		"apikey", "api_key", "token", "Token", "community", "hexadecimal_kg", "auth", "OCF_RESKEY_password", "passphrase", "db_pwd",
	} {
		if !Name(name) {
			t.Errorf("the value of %s is shown", name)
		}
	}
	for _, name := range []string{
		"", "ip", "user", "username", "login", "passwd_script", "password_script", "keyfile", "key_file", "token_file", "named_keytab_file",
		"auth_url", "auth-url", "check_passwd_use_empty", "directory", "pcmk_host_map",
	} {
		if Name(name) {
			t.Errorf("the value of %s is hidden", name)
		}
	}
}

func TestMisspeltNames(t *testing.T) {
	for _, name := range []string{"pasword", "passowrd", "pssword", "ipmi_paswd", "secert"} {
		if !Name(name) {
			t.Errorf("the value of %s is shown", name)
		}
	}
}

func TestValue(t *testing.T) {
	for text, want := range map[string]bool{
		"http://me:pw@host/": true, "mysql://me:pw@host:3306/db": true, "http://me:p%zz@host/": true, "http://me:@host/": true,
		"mysqld --password=x": true, `sh -c "DB_PASSWORD=x run"`: true, "https://host/hook?room=1&token=x": true,
		"mysqld --password-file=/etc/pw": false, "PASSWORD=": false, "secret:text=x": false, "jdbc:mysql:password=x": true, "a=1 b=2": false, "http://me@host/": false, "https://host/a@b:c": false, "http://host/": false, "me@host": false,
		"sh -c 'run $0' https://bob:pw@db/": true, "/bin/run http://bob:a/b@db": true, "http://me:p w@host/": true, "run --url https://token@host": true, "http://host:80/a@b": false, "/bin/run http://host:80 me@host": false, "": false,
	} {
		if got := Value(text); got != want {
			t.Errorf("Value(%q) = %v", text, got)
		}
	}
}
