package mariadb

import (
	"testing"
	"time"
)

func TestTheLagSpansTheFilesOfTheLog(t *testing.T) {
	logs := []map[string]string{{"Log_name": "b.1", "File_size": "900"}, {"Log_name": "b.2", "File_size": "1651"}, {"Log_name": "b.3", "File_size": "593"}}
	for _, x := range []struct {
		what, file, applied, seconds string
		want                         Lag
		known                        bool
	}{
		{"caught up", "b.3", "593", "0", Lag{}, true},
		{"in an earlier file", "b.2", "1403", "5", Lag{Bytes: 841, Time: 5 * time.Second}, true},
		{"a thread is stopped", "b.2", "1403", "", Lag{}, false},
		{"in a file that is gone", "b.0", "4", "5", Lag{}, false},
		{"in the log of another primary", "b.3", "9000", "0", Lag{}, false},
	} {
		status := map[string]string{"Relay_Master_Log_File": x.file, "Exec_Master_Log_Pos": x.applied, "Seconds_Behind_Master": x.seconds}
		if got, known := lagOf(status, logs); got != x.want || known != x.known {
			t.Errorf("%s: %+v, %v", x.what, got, known)
		}
	}
}
