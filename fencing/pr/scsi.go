package pr

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unsafe"
)

// PERSISTENT RESERVE IN and OUT, SPC-4 6.15 and 6.16.
const (
	reserveIn, reserveOut = 0x5e, 0x5f

	inKeys, inReservation = 0, 1

	outReserve        = 1
	outPreempt        = 4
	outPreemptAbort   = 5
	outRegisterAnyway = 6

	survivesPowerLoss = 1 // APTPL
)

// The statuses of a SCSI command that mean something here, and a sense key.
const (
	statusGood, statusCheck, statusConflict = 0, 0x02, 0x18

	senseAttention = 6
)

// sgIO is the kernel's struct sg_io_hdr, and these are what it wants.
type sgIO struct {
	interfaceID, direction   int32
	cmdLen, senseMax         uint8
	iovecs                   uint16
	dataLen                  uint32
	data, cmd, sense         unsafe.Pointer
	timeout, flags           uint32
	packID                   int32
	user                     unsafe.Pointer
	status, masked, msg      uint8
	senseLen                 uint8
	hostStatus, driverStatus uint16
	residue                  int32
	duration, info           uint32
}

const (
	iocSGIO          = 0x2285
	toDisk, fromDisk = -2, -3
	commandLimitMS   = 30_000
)

// scsi runs one command, again while the disk only reports events.
func (d *device) scsi(cmd [10]byte, direction int32, data []byte) error {
	var err error
	for range attentions {
		if err = d.scsiOnce(cmd, direction, data); !errors.Is(err, errAttention) {
			break
		}
	}
	return err
}

func (d *device) scsiOnce(cmd [10]byte, direction int32, data []byte) error {
	var sense [32]byte
	io := sgIO{
		interfaceID: 'S', direction: direction, cmdLen: uint8(len(cmd)), senseMax: uint8(len(sense)), dataLen: uint32(len(data)),
		data: unsafe.Pointer(&data[0]), cmd: unsafe.Pointer(&cmd[0]), sense: unsafe.Pointer(&sense[0]), timeout: commandLimitMS,
	}
	if _, errno := d.ioctl(iocSGIO, unsafe.Pointer(&io)); errno != 0 {
		return errno
	}
	switch {
	case io.status == statusConflict:
		return ErrConflict
	case io.status == statusCheck:
		return senseError(sense[:])
	case io.status != statusGood || io.hostStatus != 0:
		return fmt.Errorf("the disk does not answer (status %#x, host status %#x)", io.status, io.hostStatus)
	}
	return nil
}

// senseError reads the sense data of a failed command, SPC-4 4.5.
func senseError(sense []byte) error {
	key, code, qualifier := sense[2]&0xf, sense[12], sense[13]
	if sense[0]&0x7f >= 0x72 { // in descriptor format
		key, code, qualifier = sense[1]&0xf, sense[2], sense[3]
	}
	switch {
	case key == senseAttention:
		return errAttention
	case key == 5:
		return fmt.Errorf("the disk does not support this reservation command (sense 5/%02x/%02x): it cannot be used for reservation fencing", code, qualifier)
	}
	return fmt.Errorf("the disk rejected the command (sense %x/%02x/%02x)", key, code, qualifier)
}

func (d *device) scsiOut(action uint8, key, actionKey uint64) error {
	data := make([]byte, 24)
	binary.BigEndian.PutUint64(data, key)
	binary.BigEndian.PutUint64(data[8:], actionKey)
	if action == outRegisterAnyway {
		data[20] = survivesPowerLoss
	}
	return d.scsi([10]byte{reserveOut, action, byte(RegistrantsOnly), 8: byte(len(data))}, toDisk, data)
}

func (d *device) scsiIn(action uint8) ([]byte, error) {
	data := make([]byte, 0xfff8)
	err := d.scsi([10]byte{reserveIn, action, 7: byte(len(data) >> 8), 8: byte(len(data) & 0xff)}, fromDisk, data)
	return data, err
}

func (d *device) scsiKeys() ([]uint64, error) {
	data, err := d.scsiIn(inKeys)
	if err != nil {
		return nil, err
	}
	return parseKeys(data)
}

func (d *device) scsiReservation() (Reservation, error) {
	data, err := d.scsiIn(inReservation)
	if err != nil {
		return Reservation{}, err
	}
	return parseReservation(data)
}

// body cuts off the generation and the length of an answer.
func body(data []byte) ([]byte, error) {
	if len(data) < 8 {
		return nil, errors.New("the disk's answer is truncated")
	}
	size := binary.BigEndian.Uint32(data[4:])
	if uint64(size) > uint64(len(data)-8) {
		return nil, fmt.Errorf("the disk's answer is truncated: %d bytes of %d", len(data)-8, size)
	}
	return data[8 : 8+size], nil
}

func parseKeys(data []byte) ([]uint64, error) {
	list, err := body(data)
	var keys []uint64
	for ; len(list) >= 8; list = list[8:] {
		keys = append(keys, binary.BigEndian.Uint64(list))
	}
	return keys, err
}

func parseReservation(data []byte) (Reservation, error) {
	r, err := body(data)
	switch {
	case err != nil || len(r) == 0:
		return Reservation{}, err
	case len(r) < 16:
		return Reservation{}, errors.New("the disk's answer is truncated")
	}
	return Reservation{Key: binary.BigEndian.Uint64(r), Type: Type(r[13] & 0xf)}, nil
}
