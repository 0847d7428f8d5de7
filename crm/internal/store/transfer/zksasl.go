package transfer

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"net"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// ErrSASLRefused means that the source did not accept the user and password.
var ErrSASLRefused = errors.New("ZooKeeper refuses the SASL login: check the user and password")

// SASLConn adds a DIGEST-MD5 login to a connection of the ZooKeeper client library, which lacks SASL.
// It withholds the server's handshake from the library until the login is complete.
type SASLConn struct {
	net.Conn
	User, Password string
	Failed         func(error) // receives the reason, which the library discards

	in io.Reader
}

// Read logs in on its first call.
func (c *SASLConn) Read(b []byte) (int, error) {
	if c.in == nil {
		var handshake bytes.Buffer
		hello := zkwire.Handshake{Answer: true}
		err := readZKFrame(io.TeeReader(c.Conn, &handshake), &hello)
		if err == nil && hello.Session != 0 {
			err = c.logIn()
		}
		if err != nil {
			c.Failed(err)
			return 0, err
		}
		c.in = io.MultiReader(&handshake, c.Conn)
	}
	return c.in.Read(b)
}

func (c *SASLConn) logIn() error {
	token, err := c.exchange([]byte{})
	if err != nil {
		return err
	}
	challenge, err := zkwire.ParseDigestToken(token)
	if err != nil {
		return err
	}
	response, confirmation := challenge.Respond(c.User, c.Password, rand.Text())
	if token, err = c.exchange(response); err == nil && !bytes.Equal(token, confirmation) {
		return ErrSASLRefused
	}
	return err
}

func (c *SASLConn) exchange(token []byte) ([]byte, error) {
	if _, err := c.Write(zkwire.AppendFrame(nil, &zkwire.Request{Type: zkwire.SASL, Data: token})); err != nil {
		return nil, err
	}
	reply := zkwire.Reply{Type: zkwire.SASL}
	err := readZKFrame(c.Conn, &reply)
	if errors.Is(err, io.EOF) || err == nil && reply.Data == nil { // older servers only close the connection
		return nil, ErrSASLRefused
	}
	return reply.Data, err
}

func readZKFrame(r io.Reader, into zkwire.Message) error {
	var length uint32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return err
	}
	if length > zkwire.MaxFrame {
		return zkwire.ErrMalformed
	}
	return zkwire.DecodeStream(r, int64(length), into)
}
