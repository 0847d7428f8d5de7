package ipmi

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/times"
)

// resendAfter is how long an answer may take before the question is sent again.
const resendAfter = time.Second

var errSilent = errors.New("no answer")

// link is a socket on which datagrams get lost.
type link struct {
	conn    net.Conn
	address string
}

// exchange sends what next returns, again and again until accept takes an
// answer. accept returns errForeign for a packet that is to be passed over; any
// other error ends the exchange.
func (l *link) exchange(ctx context.Context, until time.Time, next func() ([]byte, error), accept func([]byte) error) error {
	defer context.AfterFunc(ctx, func() { _ = l.conn.SetReadDeadline(time.Unix(1, 0)) })()
	buffer := make([]byte, 2048)
	for {
		packet, err := next()
		if err != nil {
			return err
		}
		if _, err := l.conn.Write(packet); err != nil {
			return broken(err)
		}
		again := times.Earlier(time.Now().Add(resendAfter), until)
		if err := l.conn.SetReadDeadline(again); err != nil {
			return err
		}
		err = errForeign
		for errors.Is(err, errForeign) && ctx.Err() == nil {
			var n int
			if n, err = l.conn.Read(buffer); err == nil {
				err = accept(buffer[:n])
			}
		}
		var timeout net.Error
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil || !time.Now().Before(until):
			return errSilent
		case !errors.As(err, &timeout) || !timeout.Timeout():
			return broken(err)
		}
	}
}

// broken says what a refused datagram means.
func broken(err error) error {
	if errors.Is(err, syscall.ECONNREFUSED) {
		return errors.New("nothing is listening at that address: check ip and ipport, and that IPMI over LAN is enabled")
	}
	return err
}

// session is a login that a BMC has accepted.
type session struct {
	*link
	keys
	console, bmc uint32
	limit        time.Duration // for one command
	sequence     uint32        // of the last packet sent
	question     byte          // number of the next question
}

// questions is how many a session may ask: each has a number of its own, so
// that a recorded answer cannot be played back for a later question.
const questions = 64

var errUsedUp = errors.New("the IPMI session has run out of sequence numbers")

// do gives a command and returns the data of its answer.
func (s *session) do(ctx context.Context, c command) ([]byte, error) {
	var code byte
	var data []byte
	first := s.question
	err := s.exchange(ctx, time.Now().Add(s.limit), func() ([]byte, error) {
		if s.question == questions {
			return nil, errUsedUp
		}
		s.sequence++
		s.question++
		return s.seal(s.bmc, s.sequence, c.message(s.question-1))
	}, func(b []byte) error {
		m, err := s.open(b, s.console)
		if err == nil {
			code, data, err = c.answer(m, first, s.question-1)
		}
		return err
	})
	if err == nil && code != 0 {
		err = completion(code)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.address, err)
	}
	return data, nil
}

// completion is a command that was understood and not carried out.
type completion byte

func (c completion) Error() string {
	switch c {
	case 0xc0:
		return "the device is busy"
	case 0xc1:
		return "the device does not support this command"
	case 0xd4:
		return "the user does not have permission for this operation: check privlvl"
	case 0xd5:
		return "the device cannot do this in its present state"
	}
	return fmt.Sprintf("the device answered with completion code %#02x", byte(c))
}

// end logs out. No answer is waited for: what a BMC does not hear it forgets
// after a minute.
func (s *session) end() error {
	s.sequence++
	logout := command{function: functionApp, number: 0x3c, data: binary.LittleEndian.AppendUint32(nil, s.bmc)}
	packet, err := s.seal(s.bmc, s.sequence, logout.message(questions-1))
	if err == nil {
		_, err = s.conn.Write(packet)
	}
	return errors.Join(err, s.conn.Close())
}
