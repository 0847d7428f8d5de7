package wire

import "testing"

func TestAPacketMayLackItsArrivalStamp(t *testing.T) {
	for _, control := range [][]byte{nil, {1}} {
		if stamp := arrivalStamp(control); !stamp.IsZero() {
			t.Errorf("control data %v: got %v, want no stamp", control, stamp)
		}
	}
}
