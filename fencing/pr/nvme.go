package pr

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unsafe"
)

// Reservation Report, NVM Express base specification 2.0, 7.5.
const (
	opReport = 0x0e

	iocNVMeID = 0x4e40
	iocNVMeIO = 0xc0484e43

	statusInconsistentID = 0x018 // Host Identifier Inconsistent Format: a controller with short identifiers, asked for long ones
)

// nvmeCommand is the kernel's struct nvme_passthru_cmd.
type nvmeCommand struct {
	opcode, flags   uint8
	_               uint16
	namespace       uint32
	_, _            uint32
	_               uint64
	data            unsafe.Pointer
	_, dataLen      uint32
	words           [6]uint32 // command dwords 10 to 15
	timeout, result uint32
}

// nvmeReport is what a namespace says about its reservation.
type nvmeReport struct {
	keys        []uint64
	reservation Reservation
}

func (d *device) nvmeReport() (nvmeReport, error) {
	id, errno := d.ioctl(iocNVMeID, nil)
	if errno != 0 {
		return nvmeReport{}, errors.New("the device is neither a SCSI nor an NVMe disk, so it does not support reservations")
	}
	data := make([]byte, 32<<10)
	for _, long := range []uint32{1, 0} {
		cmd := nvmeCommand{
			opcode: opReport, namespace: uint32(id), data: unsafe.Pointer(&data[0]), dataLen: uint32(len(data)),
			words: [6]uint32{uint32(len(data)/4 - 1), long}, timeout: commandLimitMS,
		}
		status, errno := d.ioctl(iocNVMeIO, unsafe.Pointer(&cmd))
		switch {
		case errno != 0:
			return nvmeReport{}, errno
		case status == 0:
			return parseReport(data, long == 1)
		case status&0x7ff != statusInconsistentID:
			return nvmeReport{}, fmt.Errorf("the disk rejected the command (status %#x): it may not support reservations", status)
		}
	}
	return nvmeReport{}, errors.New("the disk cannot report its registered keys")
}

// parseReport reads the report. Host identifiers are long or short, and with them
// everything stands at another place.
func parseReport(data []byte, long bool) (nvmeReport, error) {
	size, key := 24, 16
	if long {
		size, key = 64, 8
	}
	if len(data) < size {
		return nvmeReport{}, errors.New("the disk's answer is truncated")
	}
	var r nvmeReport
	r.reservation.Type = nvmeType(data[4])
	count := int(binary.LittleEndian.Uint16(data[5:]))
	list := data[size:]
	if count > len(list)/size {
		return nvmeReport{}, fmt.Errorf("the disk's answer is truncated: %d registrants of %d", len(list)/size, count)
	}
	for ; count > 0; count, list = count-1, list[size:] {
		k := binary.LittleEndian.Uint64(list[key:])
		r.keys = append(r.keys, k)
		if list[2]&1 != 0 {
			r.reservation.Key = k
		}
	}
	return r, nil
}

// nvmeType translates NVMe's number for a kind of reservation into SCSI's.
func nvmeType(t uint8) Type {
	types := [...]Type{None, 1, 3, RegistrantsOnly, 6, 7, 8}
	if int(t) < len(types) {
		return types[t]
	}
	return Type(0xf)
}
