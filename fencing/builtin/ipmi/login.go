package ipmi

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"time"
)

// account is how to log in to a BMC.
type account struct {
	address   string // host:port
	user      string
	password  string
	kg        []byte // the BMC's own key, if it has one
	privilege byte
	suites    []suite // to be tried in this order
	login     time.Duration
	command   time.Duration
}

// errSuite says that the BMC does not do a cipher suite.
var errSuite = errors.New("the device does not support the cipher suite")

// connect opens a session, with the first cipher suite that the BMC knows.
func (a account) connect(ctx context.Context) (*session, error) {
	conn, err := (&net.Dialer{Timeout: a.login}).DialContext(ctx, "udp", a.address)
	if err != nil {
		return nil, err
	}
	l := &link{conn: conn, address: a.address}
	err = errSuite
	for i := 0; i < len(a.suites) && errors.Is(err, errSuite); i++ {
		var s *session
		if s, err = a.handshake(ctx, l, a.suites[i]); err == nil {
			return s, nil
		}
	}
	return nil, errors.Join(err, conn.Close())
}

// handshake is what both sides tell each other before the session's keys exist.
type handshake struct {
	account
	suite
	console, bmc             uint32   // the session's number on either side
	consoleRandom, bmcRandom [16]byte // so that no session repeats another
	guid                     [16]byte
}

func (a account) handshake(ctx context.Context, l *link, s suite) (*session, error) {
	h := &handshake{account: a, suite: s}
	var random [4]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, err
	}
	if _, err := rand.Read(h.consoleRandom[:]); err != nil {
		return nil, err
	}
	h.console = binary.LittleEndian.Uint32(random[:]) | 1 // 0 means no session
	until := time.Now().Add(a.login)
	for _, step := range []struct {
		send, receive byte
		request       []byte
		read          func([]byte) error
	}{
		{typeOpenRequest, typeOpenResponse, h.openRequest(), h.readOpen},
		{typeRAKP1, typeRAKP2, nil, h.readRAKP2},
		{typeRAKP3, typeRAKP4, nil, h.readRAKP4},
	} {
		request := step.request
		switch step.send {
		case typeRAKP1:
			request = h.rakp1()
		case typeRAKP3:
			request = h.rakp3()
		}
		packet := frame(step.send, 0, 0, request)
		err := l.exchange(ctx, until, func() ([]byte, error) { return packet, nil }, func(b []byte) error {
			payload, _, err := unframe(b, step.receive, 0)
			if err != nil {
				return err
			}
			return step.read(payload)
		})
		if err != nil {
			return nil, fmt.Errorf("log in to %s: %w", a.address, err)
		}
	}
	common := h.common()
	k := keys{suite: s, k1: s.key(common, 1), k2: s.key(common, 2)}
	return &session{link: l, keys: k, console: h.console, bmc: h.bmc, limit: a.command}, nil
}

func (h *handshake) openRequest() []byte {
	b := binary.LittleEndian.AppendUint32([]byte{0, 0, 0, 0}, h.console)
	for i, algorithm := range []byte{h.auth, h.integrity, aes128} {
		b = append(b, byte(i), 0, 0, 8, algorithm, 0, 0, 0)
	}
	return b
}

// status checks what the answers of a login have in common.
func (h *handshake) status(b []byte, size int) error {
	switch {
	case len(b) < 2:
		return errForeign
	case b[1] != 0:
		return refusal(b[1])
	case len(b) < size || binary.LittleEndian.Uint32(b[4:]) != h.console:
		return errForeign
	}
	return nil
}

func (h *handshake) readOpen(b []byte) error {
	if err := h.status(b, 36); err != nil {
		return err
	}
	if b[16] != h.auth || b[24] != h.integrity || b[32] != aes128 {
		return errSuite
	}
	h.bmc = binary.LittleEndian.Uint32(b[8:])
	return nil
}

// role is the privilege asked for, and that the user is looked up by name only.
func (h *handshake) role() byte { return h.privilege | 0x10 }

// who is the end of everything that is hashed in a login.
func (h *handshake) who() []byte {
	return append([]byte{h.role(), byte(len(h.user))}, h.user...)
}

func (h *handshake) rakp1() []byte {
	b := binary.LittleEndian.AppendUint32([]byte{0, 0, 0, 0}, h.bmc)
	b = append(b, h.consoleRandom[:]...)
	b = append(b, h.role(), 0, 0, byte(len(h.user)))
	return append(b, h.user...)
}

// readRAKP2 is where the BMC shows that it knows the password.
func (h *handshake) readRAKP2(b []byte) error {
	if err := h.status(b, 40+h.hash().Size()); err != nil {
		return err
	}
	copy(h.bmcRandom[:], b[8:])
	copy(h.guid[:], b[24:])
	numbers := binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, h.console), h.bmc)
	want := h.code([]byte(h.password), numbers, h.consoleRandom[:], h.bmcRandom[:], h.guid[:], h.who())
	if !hmac.Equal(b[40:40+len(want)], want) {
		return errors.New("the user or the password is wrong")
	}
	return nil
}

// rakp3 shows the BMC that we know it.
func (h *handshake) rakp3() []byte {
	b := binary.LittleEndian.AppendUint32([]byte{0, 0, 0, 0}, h.bmc)
	return append(b, h.code([]byte(h.password), h.bmcRandom[:], binary.LittleEndian.AppendUint32(nil, h.console), h.who())...)
}

// common is the key that all keys of the session are made from.
func (h *handshake) common() []byte {
	key := h.kg
	if len(key) == 0 {
		key = []byte(h.password)
	}
	return h.code(key, h.consoleRandom[:], h.bmcRandom[:], h.who())
}

func (h *handshake) readRAKP4(b []byte) error {
	if err := h.status(b, 8+h.size); err != nil {
		return err
	}
	want := h.code(h.common(), h.consoleRandom[:], binary.LittleEndian.AppendUint32(nil, h.bmc), h.guid[:])
	if !hmac.Equal(b[8:8+h.size], want[:h.size]) {
		return errors.New("the configured key does not match the BMC key (Kg): check hexadecimal_kg")
	}
	return nil
}

// refusal puts a BMC's refusal of a login into words.
func refusal(status byte) error {
	switch status {
	case 0x04, 0x05, 0x06, 0x07, 0x10, 0x11:
		return errSuite
	case 0x01, 0x0b:
		return errors.New("the device has no free session: other clients are logged in, or left their sessions open")
	case 0x09, 0x0a:
		return errors.New("the user does not have this privilege level: check privlvl")
	case 0x0d:
		return errors.New("the device does not know the user, or does not allow it to log in over the network")
	case 0x0f:
		return errors.New("the device reports that the user or the password is wrong")
	}
	return fmt.Errorf("the device refused with status %#02x", status)
}
