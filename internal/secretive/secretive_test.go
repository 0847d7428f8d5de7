package secretive

import (
	"strings"
	"testing"
)

// TestName has the names that agents of Debian's resource-agents and
// fence-agents give to parameters, and those of alert scripts.
func TestName(t *testing.T) {
	for _, name := range []string{
		"password", "passwd", "admin_password", "monpassword", "replication_passwd", "snmp_priv_passwd", "secret", "secret_key", "access_key",
		"apikey", "api_key", "token", "Token", "community", "hexadecimal_kg", "auth", "OCF_RESKEY_password", "passphrase", "db_pwd", "pass", "db_pass",
	} {
		if !Name(name) {
			t.Errorf("the value of %s is shown", name)
		}
	}
	for _, name := range []string{
		"", "ip", "user", "username", "login", "passwd_script", "password_script", "keyfile", "key_file", "token_file", "named_keytab_file",
		"auth_url", "auth-url", "check_passwd_use_empty", "directory", "pcmk_host_map", "passive", "bypass",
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

// What makes a diff hide a command is also what is taken out of a program's output.
func TestInside(t *testing.T) {
	for text, want := range map[string]string{
		"app --password tiger --port 8080":           "tiger",
		"redis-server --requirepass tiger":           "tiger",
		"app -v -token\ttiger":                       "tiger",
		"app --api-key tiger --db-password=lion":     "tiger|lion",
		"app --password 'tiger lion' run":            "tiger lion",
		`app --password="tiger lion" run`:            "tiger lion",
		`app '--password' 'tiger'`:                   "tiger",
		`sh -c "app --password \"tiger lion\" run"`:  "tiger lion",
		`sh -c 'app --password tiger; sleep 1'`:      "tiger",
		`PORT=8080 PASSWORD='tiger'`:                 "tiger",
		"app --env=PASSWORD=tiger":                   "tiger",
		"app --password=ti,ger&li;on":                "ti,ger&li;on",
		"user=me,password=tiger,port=8080":           "tiger",
		"https://host/?token=tiger&room=1234":        "tiger",
		"app pg://me:tiger@db/":                      "tiger",
		"app --password-file /etc/tiger":             "",
		"app --ask-password --port 8080":             "",
		"/usr/bin/rotate-keys daily":                 "",
		"the password of the database, --password  ": "",
	} {
		if got := strings.Join(Inside(text), "|"); got != want || Value(text) != (want != "") {
			t.Errorf("%s: found %q, want %q; hidden in a diff: %v", text, got, want, Value(text))
		}
	}
}
