package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
)

const (
	responseBytes   = 1024
	bodyBufferBytes = 64 << 10 // maximum size of a durable PUT; other bodies are read in pieces and discarded
)

// durableFlag makes PUTs durable.
const durableFlag = "--durable"

// serve runs a baseline server, whose speed is an upper bound for any HTTP result: net/http with
// handlers that do no work. It discards request bodies, and responds to every GET with 1 KB. With
// --durable, it first writes each PUT to a file in the directory that --DataDir names. It ignores
// other flags, so that it can be started like the real server, and it runs until it is killed.
func serve(args []string) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	s := baselineServer{
		response: []byte(strings.Repeat("x", responseBytes)), buffers: sync.Pool{New: func() any { return new([bodyBufferBytes]byte) }},
	}
	if slices.Contains(args, durableFlag) {
		if s.journal, err = newAppender(dataDir(args)); err != nil {
			return err
		}
	}
	fmt.Printf("Server available on: http://%s\n", listener.Addr())
	return http.Serve(listener, &s)
}

// dataDir returns the value of --DataDir in args, or "." if there is none.
func dataDir(args []string) string {
	for _, arg := range args {
		if dir, ok := strings.CutPrefix(arg, "--DataDir="); ok {
			return dir
		}
	}
	return "."
}

// baselineServer is the HTTP handler of serve.
type baselineServer struct {
	response []byte
	buffers  sync.Pool // holds *[bodyBufferBytes]byte
	journal  *appender // nil without --durable
}

func (s *baselineServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(s.response)
		return
	}
	buffer := s.buffers.Get().(*[bodyBufferBytes]byte)
	defer s.buffers.Put(buffer)
	n, err := io.ReadFull(r.Body, buffer[:])
	fitsInBuffer := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	if s.journal != nil && r.Method == http.MethodPut {
		if !fitsInBuffer {
			w.WriteHeader(http.StatusRequestEntityTooLarge)
			return
		}
		if err := s.journal.append(buffer[:n]); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
	}
	for err == nil {
		_, err = r.Body.Read(buffer[:])
	}
	w.WriteHeader(http.StatusCreated)
}
