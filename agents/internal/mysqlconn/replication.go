package mysqlconn

import (
	"hash/fnv"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// ServerID derives server_id from a node name. Two servers with one ID would silently skip each other's transactions.
func ServerID(node string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(node)) // it never fails
	return max(1, h.Sum32())
}

// Lag adds up the files of the log from where a replica has applied it. It is not known of a replica
// that does not run both of its threads: the seconds are NULL then.
func Lag(logs []map[string]string, inFile, offset, behind string) (lag replicated.Lag, known bool) {
	applied, err1 := strconv.ParseUint(offset, 10, 64)
	seconds, err2 := strconv.ParseUint(behind, 10, 32)
	var total uint64
	for _, file := range logs {
		if known = known || file["Log_name"] == inFile; known {
			size, _ := strconv.ParseUint(file["File_size"], 10, 64) // the column is a number
			total += size
		}
	}
	if !known || err1 != nil || err2 != nil || applied > total {
		return replicated.Lag{}, false
	}
	return replicated.Lag{Bytes: total - applied, Time: time.Duration(seconds) * time.Second}, true
}
