//go:build ignore

// An echo node: it reads one JSON message a line, and prints its reply. Logs belong on standard error.
//
// The first line lets it share a folder with other programs. Name this file to build it.
package main

import (
	"encoding/json"
	"io"
	"log"
	"os"
)

type Message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body Body   `json:"body"`
}

type Body struct {
	Type      string `json:"type"`
	MsgID     int    `json:"msg_id,omitempty"`
	InReplyTo int    `json:"in_reply_to"`
	Echo      any    `json:"echo,omitempty"`
}

func main() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var request Message
		if err := input.Decode(&request); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		reply := Body{Type: request.Body.Type + "_ok", InReplyTo: request.Body.MsgID, Echo: request.Body.Echo}
		if err := output.Encode(Message{Src: request.Dest, Dest: request.Src, Body: reply}); err != nil {
			log.Fatal(err)
		}
	}
}
