package lookup

import "time"

// TimeFormat is how a moment stands within a sentence.
const TimeFormat = "2006-01-02 15:04:05 MST"

func Time(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}
