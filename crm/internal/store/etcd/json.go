package etcd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/names"
)

// The JSON form posts a request to /v3/PATH, with bytes in base64 and 64-bit numbers as strings. A
// stream is a sequence of objects; each answer in it is a line {"result": …} or {"error": …}.

const (
	maxJSON     = 2 * maxMessage   // bytes of one request
	requestTime = 30 * time.Second // for a request that is no stream to arrive
)

func isGRPC(r *http.Request) bool {
	return r.ProtoMajor == 2 && strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc")
}

// jsonPath is the part of a path behind the API's version. Older clients have older names for that.
func jsonPath(r *http.Request) (string, bool) {
	version, path, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	return path, version == "v3" || version == "v3beta" || version == "v3alpha"
}

// Wants says whether a request is one of etcd's API, or asks for a name.
func Wants(r *http.Request) bool {
	_, isJSON := jsonPath(r)
	return isJSON || isGRPC(r) || IsProbe(r) || r.URL.Path == "/metrics" || strings.HasPrefix(r.URL.Path, names.Prefix)
}

// Answer answers a request for which [Wants] holds.
func (s *Server) Answer(w http.ResponseWriter, r *http.Request, c Caller) {
	e, r := s.memory.openExchange(w, r.WithContext(context.WithValue(r.Context(), callerKey{}, c)))
	defer e.account.close()
	w = e
	path, isJSON := jsonPath(r)
	switch {
	case isGRPC(r):
		_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // a stream may be quiet for days
		s.shared().ServeHTTP(w, r)
	case IsProbe(r):
		s.Probe(w, r)
	case r.URL.Path == "/metrics":
		s.serveMetrics(w)
	case strings.HasPrefix(r.URL.Path, names.Prefix):
		if _, err := s.authorize(withMetadata(r), mayRead(kv.Prefix(strings.ToLower(r.URL.Path)+"/"))); err != nil {
			Refuse(w, r, err)
			return
		}
		s.Names.ServeHTTP(w, r)
	case !isJSON || byPath()[path] == nil || r.Method != http.MethodPost:
		Refuse(w, r, notServed(r.Method+" "+r.URL.EscapedPath()))
	default:
		s.call(newJSONStream(w, r), byPath()[path])
	}
}

// call runs the one method of a service.
func (s *Server) call(j *jsonStream, service *grpc.ServiceDesc) {
	if len(service.Streams) > 0 {
		j.single = !service.Streams[0].ClientStreams
		if j.http1 { // the deadline at the stream's end would cancel all later requests of the connection
			j.w.Header().Set("Connection", "close")
		}
		_ = j.control.EnableFullDuplex() // HTTP/2 always is
		_ = j.control.SetReadDeadline(time.Time{})
		info := &grpc.StreamServerInfo{FullMethod: "/" + service.ServiceName + "/" + service.Streams[0].StreamName}
		if err := s.observeStream(s, j, info, service.Streams[0].Handler); err != nil {
			j.fail(err)
		}
		_ = j.control.SetReadDeadline(time.Now()) // the stream's reader must not outlive the request
		return
	}
	answer, err := service.Methods[0].Handler(s, j.ctx, j.only, s.admitCall)
	if err == nil {
		err = j.write("%s\n", answer)
	}
	if err != nil {
		j.fail(err)
	}
}

// jsonStream is an HTTP request as a stream of gRPC.
type jsonStream struct {
	grpc.ServerStream // for headers and trailers, which no handler sets

	ctx     context.Context
	w       http.ResponseWriter
	control *http.ResponseController
	body    *io.LimitedReader
	in      *json.Decoder
	http1   bool
	single  bool // the method takes one request, and streams only responses
	begun   bool // an answer has been sent
}

func newJSONStream(w http.ResponseWriter, r *http.Request) *jsonStream {
	body := &io.LimitedReader{R: r.Body}
	return &jsonStream{ctx: withMetadata(r), w: w, control: http.NewResponseController(w), body: body, in: json.NewDecoder(body), http1: r.ProtoMajor == 1}
}

// withMetadata returns the request's context, with its headers as gRPC metadata.
func withMetadata(r *http.Request) context.Context {
	return metadata.NewIncomingContext(r.Context(), metadata.Pairs(
		rpctypes.MetadataRequireLeaderKey, r.Header.Get("Grpc-Metadata-"+rpctypes.MetadataRequireLeaderKey),
		rpctypes.TokenFieldNameGRPC, cmp.Or(r.Header.Get("Grpc-Metadata-Token"), r.Header.Get("Authorization"), r.Header.Get("Grpc-Metadata-Authorization")),
	))
}

// Context implements grpc.ServerStream.
func (j *jsonStream) Context() context.Context { return j.ctx }

// RecvMsg implements grpc.ServerStream.
func (j *jsonStream) RecvMsg(m any) error {
	var text json.RawMessage
	j.body.N = maxJSON
	err := j.in.Decode(&text)
	if err == nil {
		err = protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(text, m.(proto.Message))
	}
	switch {
	case err == nil:
		return nil
	case j.single && errors.Is(err, io.EOF) && j.body.N > 0: // no body is an empty request
		return nil
	case j.body.N <= 0:
		return rpctypes.ErrGRPCRequestTooLarge
	case errors.Is(err, io.EOF):
		return io.EOF
	case errors.Is(err, os.ErrDeadlineExceeded):
		return status.Error(codes.DeadlineExceeded, "the rest of the request has not arrived in time")
	}
	return status.Errorf(codes.InvalidArgument, "cannot parse the request (keys and values are in base64): %.200v", err)
}

// only reads the one request of a method that is no stream. No body is an empty request.
func (j *jsonStream) only(m any) error {
	_ = j.control.SetReadDeadline(time.Now().Add(requestTime))
	if err := j.RecvMsg(m); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	_, _ = io.Copy(io.Discard, j.body) // net/http notices that a waiting client has left only after the end of the body
	return nil
}

// SendMsg implements grpc.ServerStream.
func (j *jsonStream) SendMsg(m any) error {
	if err := j.write(`{"result":%s}`+"\n", m); err != nil {
		return err
	}
	return j.control.Flush()
}

// write sends a message in one piece: some clients take each chunk of a stream for a message.
func (j *jsonStream) write(format string, m any) error {
	text, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m.(proto.Message))
	var compact bytes.Buffer // protojson varies its blanks on purpose, and scripts search this text
	if err = cmp.Or(err, json.Compact(&compact, text)); err != nil {
		return err
	}
	if !j.begun {
		j.begun = true
		j.w.Header().Set("Content-Type", "application/json")
	}
	_, err = fmt.Fprintf(j.w, format, compact.Bytes())
	return err
}

func (j *jsonStream) fail(err error) {
	s := status.Convert(err)
	if !j.begun {
		sendStatus(j.w, s)
		return
	}
	_ = json.NewEncoder(j.w).Encode(map[string]any{"error": map[string]any{ // the client may be gone
		"code": s.Code(), "grpc_code": s.Code(), "http_code": httpStatus(s), "message": s.Message(),
	}})
}

// Refuse answers a request of etcd's API with a status of gRPC, in the form that its client reads.
func Refuse(w http.ResponseWriter, r *http.Request, err error) {
	s := status.Convert(err)
	if !isGRPC(r) {
		sendStatus(w, s)
		return
	}
	w.Header().Set("Content-Type", "application/grpc")
	w.Header().Set("Grpc-Status", strconv.Itoa(int(s.Code())))
	w.Header().Set("Grpc-Message", url.PathEscape(s.Message()))
}

// sendStatus has the fields of etcd 3.4 and those of 3.6.
func sendStatus(w http.ResponseWriter, s *status.Status) {
	sendJSON(w, httpStatus(s), map[string]any{"error": s.Message(), "code": s.Code(), "message": s.Message()})
}

var httpStatuses = map[codes.Code]int{
	codes.InvalidArgument: http.StatusBadRequest, codes.OutOfRange: http.StatusBadRequest, codes.FailedPrecondition: http.StatusBadRequest,
	codes.Unauthenticated: http.StatusUnauthorized, codes.PermissionDenied: http.StatusForbidden, codes.NotFound: http.StatusNotFound,
	codes.Canceled: http.StatusRequestTimeout, codes.ResourceExhausted: http.StatusTooManyRequests, codes.Unimplemented: http.StatusNotImplemented,
	codes.Unavailable: http.StatusServiceUnavailable, codes.DeadlineExceeded: http.StatusGatewayTimeout,
}

func httpStatus(s *status.Status) int {
	return cmp.Or(httpStatuses[s.Code()], http.StatusInternalServerError)
}

func sendJSON(w http.ResponseWriter, code int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(value) // the client may be gone
}
