// Package dog is the former name of package watchdogonly.
//
// Deprecated: Use [watchdogonly].
package dog

import (
	"time"

	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
)

// Name is the former name of [watchdogonly.Name].
//
// Deprecated: Use [watchdogonly.Name].
const Name = watchdogonly.Name

// Device is the former name of [watchdogonly.Device].
//
// Deprecated: Use [watchdogonly.Device].
type Device = watchdogonly.Device

// Dead is the former name of [watchdogonly.ResetTime].
//
// Deprecated: Use [watchdogonly.ResetTime].
func Dead(watchdog time.Duration) time.Duration { return watchdogonly.ResetTime(watchdog) }
