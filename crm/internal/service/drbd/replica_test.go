package drbd

import (
	"fmt"
	"testing"
)

func TestParseSync(t *testing.T) {
	const format = `exists resource name:v role:%s suspended:no
exists connection name:v conn-name:peer connection:Connected role:%s congested:no
exists device name:v volume:0 minor:0 disk:UpToDate size:32728
exists peer-device name:v conn-name:peer volume:0 replication:%s peer-disk:%s out-of-sync:%s pending:0
`
	for want, fields := range map[Sync][]any{
		{Idle: true, Primary: true}: {"Primary", "Secondary", "Established", UpToDate, "0"},
		{Idle: true, Differs: true}: {"Secondary", "Primary", "Established", UpToDate, "8"},
		{Differs: true}:             {"Secondary", "Primary", "VerifyS", UpToDate, "8"},
		{}:                          {"Secondary", "Secondary", "Established", "Diskless", "0"},
	} {
		if got := ParseSync(fmt.Sprintf(format, fields...), "v"); got != want {
			t.Errorf("%v: got %+v, want %+v", fields, got, want)
		}
	}
}

func TestParseEvents(t *testing.T) {
	const output = `exists resource name:good role:Primary suspended:no
exists connection name:good conn-name:peer connection:Connected role:Secondary
exists device name:good volume:0 minor:0 disk:UpToDate
exists peer-device name:good conn-name:peer volume:0 replication:SyncSource peer-disk:Inconsistent resync-suspended:no
exists connection name:two conn-name:peer connection:Connecting role:Unknown
exists device name:two volume:0 minor:1 disk:Diskless
exists device name:two volume:1 minor:2 disk:UpToDate
exists device name:alone volume:0 minor:3 disk:Outdated
exists connection name:nine peer-node-id:1 conn-name:n2 connection:Connected role:Secondary
exists connection name:nine peer-node-id:2 conn-name:n3 connection:Connecting role:Unknown
exists device name:nine volume:0 minor:4 disk:UpToDate client:no
exists peer-device name:nine peer-node-id:2 conn-name:n3 volume:0 replication:Off peer-disk:DUnknown peer-client:yes
exists device name:client volume:0 minor:5 disk:Diskless client:yes
exists resource name:held role:Primary suspended:user
exists connection name:held conn-name:peer connection:Connected role:Secondary
exists device name:held volume:0 minor:6 disk:UpToDate
exists -
`
	for volume, want := range map[string]Replica{"good": {UpToDate, Connected}, "two": {"Diskless", "Connecting"}, "alone": {"Outdated", "StandAlone"}, "down": {}, "nine": {UpToDate, Connected}, "client": {}, "held": {UpToDate, Suspended}} {
		got := ParseEvents(output, volume)
		if stored := ReplicaOf(map[string]string{ReplicaPrefix + volume: got.String()}, volume); got != want || stored != want {
			t.Errorf("%s: parsed %q, stored %q, want %q", volume, got, stored, want)
		}
	}
}
