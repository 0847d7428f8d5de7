#!/bin/bash
# Records the fixtures in this folder from a released source tree; see README.md.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null || true; rm -rf "$work"' EXIT
cd "$1"
go build -o "$work/crm" ./crm

# Exported names.
go run "$here/listnames/main.go" | gofmt >"$here/284fcca/names.go"

# Commands and flags.
cp "$here/../../../cli/released_test.go" crm/cli/
cat >>crm/cli/released_test.go <<'EOF'
func TestRecordCommands(*testing.T) {
	for path, flags := range spellings("crm", newRoot(NewApp(nil, io.Discard, io.Discard))) {
		os.Stdout.WriteString(path + ": " + strings.Join(flags, " ") + "\n")
	}
}
EOF
go test ./crm/cli -vet=off -v -run TestRecordCommands | grep ^crm | LC_ALL=C sort >"$here/commands.txt"

# Configurations, and what the release decodes them to.
mkdir "$work/configurations"
cp -r examples/*/ "$work/configurations"
for name in alerts cluster literal-forms rules secrets shapes web-farm; do
	mkdir "$work/configurations/$name"
	sed '1,/^-- /d; /^-- /,$d' "crm/config/testdata/$name.txt" >"$work/configurations/$name/$name.hcl"
done
cd "$work/configurations"
for name in *; do
	../crm export -o json "$name" >"$name.json"
done
cd "$work"

# A cluster of three nodes on the loopback interface.
ip link set lo up
export HOLDFAST_SOCKET=$work/run1/crm.sock
start() {
	HOLDFAST_SOCKET=$work/run$1/crm.sock ./crm agent --state-dir "$work/n$1" --run-dir "$work/run$1" 2>"log$1" &
	pid[$1]=$!
	sleep 6
}
save() {
	sleep 3
	curl -sSf --unix-socket "$HOLDFAST_SOCKET" http://localhost/v1/state >"$1.json"
	cp -r n1/membership "$1"
	rm -f "$1"/log/*.tmp
}
./crm cluster init released --name n1 --address 127.0.0.1:7501 --state-dir "$work/n1" --no-start >/dev/null
start 1
for i in 2 3; do
	token=$(./crm cluster token | grep -o '1-released-[^ ]*' | head -1)
	./crm cluster join "$token" --name n$i --address 127.0.0.1:750$i --state-dir "$work/n$i" --no-start
	start $i
done
cat >cluster.hcl <<'EOF'
options { fencing-enabled = false }
group "web" {
  prefers = { n1 = 100 }
  resource "process" "app" {
    command = "/bin/sleep 100"
    op "monitor" { interval = "5s" }
  }
}
resource "process" "broken" {
  command = "/bin/false"
  ready   = "tcp:127.0.0.1:7599"
}
EOF
./crm apply cluster.hcl -y --comment "first version" || true # broken fails on purpose
./crm resource stop broken -y
./crm resource restart web -y
./crm resource ban web n3 -y
./crm node standby n2 -y
./crm resource stop web -y
./crm cluster backup backup.json
kill -9 "${pid[3]}"
sleep 12
./crm node confirm-off n3 --typed n3 -y
save log

# A recovery writes a snapshot. More entries follow it.
kill -9 "${pid[2]}"
sleep 12
./crm cluster recover --from-minority --off n2,n3 -y
./crm resource cleanup broken -y
./crm resource unmanage web -y
./crm maintenance on -y
save snapshot

rm -f "$here/files.zip"
python3 -m zipfile -c "$here/files.zip" configurations backup.json log log.json snapshot snapshot.json
