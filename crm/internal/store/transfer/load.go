package transfer

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

const (
	pieceBytes  = 192 << 10 // in base64 this is a usual batch of the lane
	cancelLimit = time.Second
)

// Target takes one piece of a load.
type Target func(context.Context, kv.Load) (*kv.Loaded, error)

// Unfinished is the error of a load that has certainly changed nothing.
type Unfinished struct{ error }

// Unwrap is the cause.
func (u Unfinished) Unwrap() error { return u.error }

// Load brings a stream into a store. progress hears how many keys have arrived. An error that is not
// [Unfinished] is the answer to the last piece.
func (s *Stream) Load(ctx context.Context, to Target, mode kv.LoadMode, progress func(keys int)) (*kv.Loaded, error) {
	piece, size := kv.Load{ID: rand.Int64N(1<<53) + 1, Mode: mode}, int64(0)
	send := func() error {
		if _, err := to(ctx, piece); err != nil {
			return err
		}
		piece.Before, piece.Keys, size = piece.Before+len(piece.Keys), nil, 0
		progress(piece.Before)
		return nil
	}
	err := s.Each(func(k kv.Saved) error {
		if err := k.CheckSize(settings.MaxRequestLimit); err != nil { // the API would refuse the request without naming the key
			return fmt.Errorf("the data %w: %s", ErrUnfit, status.Convert(err).Message())
		}
		if size > 0 && size+k.Size() > pieceBytes {
			if err := send(); err != nil {
				return err
			}
		}
		piece.Keys, size = append(piece.Keys, k), size+k.Size()
		return nil
	})
	if err == nil && size > 0 {
		err = send()
	}
	if err == nil && errors.Is(ctx.Err(), context.Canceled) {
		err = errors.New("interrupted")
	}
	if err == nil {
		piece.Finish, piece.Ceiling = &s.Source, s.Ceiling
		if s.Accounts != nil {
			piece.Accounts, piece.Secret = s.Accounts, cryptorand.Text()
		}
		return to(ctx, piece)
	}
	if piece.Before > 0 {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cancelLimit)
		defer cancel()
		_, _ = to(ctx, kv.Load{ID: piece.ID, Cancel: true}) // or else the store drops the pieces later
	}
	return nil, Unfinished{err}
}
