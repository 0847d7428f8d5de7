package ipmi

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"encoding/binary"
	"errors"
)

// Payload types.
const (
	typeMessage      = 0x00
	typeOpenRequest  = 0x10
	typeOpenResponse = 0x11
	typeRAKP1        = 0x12
	typeRAKP2        = 0x13
	typeRAKP3        = 0x14
	typeRAKP4        = 0x15

	// sealed marks a payload as encrypted and the packet as authenticated.
	sealed = 0xc0
)

// rmcp begins every packet: version 6, no acknowledgement, class IPMI.
var rmcp = []byte{0x06, 0x00, 0xff, 0x07}

const (
	plus       = 0x06 // the session format of IPMI 2.0
	headerSize = 12   // of the session header, after rmcp
	nextHeader = 0x07
)

// errForeign is for packets that are none of ours: they are passed over.
var errForeign = errors.New("the packet is not a valid IPMI response")

// frame puts the headers before a payload.
func frame(kind byte, session, sequence uint32, payload []byte) []byte {
	b := append(bytes.Clone(rmcp), plus, kind)
	b = binary.LittleEndian.AppendUint32(b, session)
	b = binary.LittleEndian.AppendUint32(b, sequence)
	b = binary.LittleEndian.AppendUint16(b, uint16(len(payload)))
	return append(b, payload...)
}

// unframe returns a packet's payload if the packet is of this kind and session,
// and what stands behind the payload.
func unframe(b []byte, kind byte, session uint32) (payload, rest []byte, err error) {
	start := len(rmcp) + headerSize
	if len(b) < start || b[0] != rmcp[0] || b[3] != rmcp[3] || b[4] != plus || b[5] != kind {
		return nil, nil, errForeign
	}
	size := int(binary.LittleEndian.Uint16(b[14:]))
	if binary.LittleEndian.Uint32(b[6:]) != session || len(b)-start < size {
		return nil, nil, errForeign
	}
	return b[start : start+size], b[start+size:], nil
}

// keys protect the packets of one session.
type keys struct {
	suite
	k1, k2 []byte // for codes, for encryption
}

// seal makes an encrypted and authenticated packet.
func (k keys) seal(session, sequence uint32, message []byte) ([]byte, error) {
	block, err := aes.NewCipher(k.k2[:aes.BlockSize])
	if err != nil {
		return nil, err
	}
	payload := make([]byte, aes.BlockSize, 4*aes.BlockSize)
	if _, err := rand.Read(payload); err != nil {
		return nil, err
	}
	padding := byte(aes.BlockSize - 1 - len(message)%aes.BlockSize)
	payload = append(payload, message...)
	for i := range padding {
		payload = append(payload, i+1)
	}
	payload = append(payload, padding)
	cipher.NewCBCEncrypter(block, payload[:aes.BlockSize]).CryptBlocks(payload[aes.BlockSize:], payload[aes.BlockSize:])

	b := frame(typeMessage|sealed, session, sequence, payload)
	// What the code covers is a multiple of four long, its own two bytes included.
	fill := byte(-(len(b) - len(rmcp) + 2) & 3)
	b = append(b, bytes.Repeat([]byte{0xff}, int(fill))...)
	b = append(b, fill, nextHeader)
	return append(b, k.code(k.k1, b[len(rmcp):])[:k.size]...), nil
}

// open returns the message of a packet that was made with the session's keys.
func (k keys) open(b []byte, session uint32) ([]byte, error) {
	payload, rest, err := unframe(b, typeMessage|sealed, session)
	if err != nil || len(rest) < 2+k.size {
		return nil, errForeign
	}
	covered := len(b) - k.size
	if !hmac.Equal(b[covered:], k.code(k.k1, b[len(rmcp):covered])[:k.size]) {
		return nil, errForeign
	}
	if len(payload) < 2*aes.BlockSize || len(payload)%aes.BlockSize != 0 {
		return nil, errForeign
	}
	block, err := aes.NewCipher(k.k2[:aes.BlockSize])
	if err != nil {
		return nil, err
	}
	message := make([]byte, len(payload)-aes.BlockSize)
	cipher.NewCBCDecrypter(block, payload[:aes.BlockSize]).CryptBlocks(message, payload[aes.BlockSize:])
	end := len(message) - 1 - int(message[len(message)-1])
	if end < 0 {
		return nil, errForeign
	}
	return message[:end], nil
}

// command is one command to the BMC itself.
type command struct {
	function, number byte
	data             []byte
}

// Addresses within a message: the BMC, and a remote console.
const (
	bmcAddress     = 0x20
	consoleAddress = 0x81
)

// message writes a command. question is its number, less than 64.
func (c command) message(question byte) []byte {
	head := []byte{bmcAddress, c.function << 2}
	body := append([]byte{consoleAddress, question << 2, c.number}, c.data...)
	return append(append(append(head, checksum(head)), body...), checksum(body))
}

func checksum(b []byte) byte {
	var sum byte
	for _, c := range b {
		sum += c
	}
	return -sum
}

// answer reads the answer to a question from first to last: the completion code
// and the data. The packet's code covers it, so its checksums say nothing new.
func (c command) answer(m []byte, first, last byte) (code byte, data []byte, err error) {
	if len(m) < 8 || m[1]>>2 != c.function+1 || m[5] != c.number || m[4]>>2 < first || m[4]>>2 > last {
		return 0, nil, errForeign
	}
	return m[6], m[7 : len(m)-1], nil
}
