// Gives a test the HPACK of golang.org/x/net. `hpack-oracle encode FILE` turns blocks of fields into
// bytes, and `hpack-oracle decode FILE` does the reverse. The file and the output are JSON: a list of
// connections, each of which is a list of blocks. Bytes are in Base64.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"log"
	"os"

	"golang.org/x/net/http2/hpack"
)

const tableBytes = 4096

type field struct {
	Name        []byte `json:"name"`
	Value       []byte `json:"value"`
	IsSensitive bool   `json:"isSensitive,omitempty"`
}

type block struct {
	// The encoder resizes its table to each of these before the fields.
	TableSizes []uint32 `json:"tableSizes,omitempty"`
	Fields     []field  `json:"fields"`
	Error      string   `json:"error,omitempty"`
}

func main() {
	input, err := os.ReadFile(os.Args[2])
	check(err)
	if os.Args[1] == "encode" {
		convert(input, encode)
	} else {
		convert(input, decode)
	}
}

func convert[In, Out any](input []byte, one func(In) Out) {
	var connections []In
	check(json.Unmarshal(input, &connections))
	var results []Out
	for _, connection := range connections {
		results = append(results, one(connection))
	}
	check(json.NewEncoder(os.Stdout).Encode(results))
}

// The encoder uses Huffman's code for the strings that it shortens.
func encode(blocks []block) (encoded [][]byte) {
	var buffer bytes.Buffer
	encoder := hpack.NewEncoder(&buffer)
	for _, one := range blocks {
		for _, size := range one.TableSizes {
			encoder.SetMaxDynamicTableSize(size)
		}
		for _, f := range one.Fields {
			check(encoder.WriteField(hpack.HeaderField{Name: string(f.Name), Value: string(f.Value), Sensitive: f.IsSensitive}))
		}
		encoded = append(encoded, bytes.Clone(buffer.Bytes()))
		buffer.Reset()
	}
	return encoded
}

// It stops after the first invalid block, as a connection does.
func decode(encoded [][]byte) (blocks []block) {
	decoder := hpack.NewDecoder(tableBytes, nil)
	for _, one := range encoded {
		fields, err := decodeBlock(decoder, one)
		if err != nil {
			return append(blocks, block{Fields: []field{}, Error: err.Error()})
		}
		blocks = append(blocks, block{Fields: fields})
	}
	return blocks
}

// Go's decoder allows a table size update if it is first in its block or if the table is empty. RFC
// 7541, 4.2 allows any number before the first field, and none after it. Go therefore gets the block
// byte by byte, which shows where each instruction starts, and each update as a block of its own.
func decodeBlock(decoder *hpack.Decoder, encoded []byte) ([]field, error) {
	fields := []field{}
	isAtStart, isUpdate := true, false
	decoder.SetEmitFunc(func(f hpack.HeaderField) {
		fields = append(fields, field{Name: []byte(f.Name), Value: []byte(f.Value)})
		isAtStart = true
	})
	for at, b := range encoded {
		endsUpdate := isUpdate && b < 0x80
		if isAtStart && b>>5 == 0b001 {
			if len(fields) > 0 {
				return nil, errLateUpdate
			}
			isUpdate, endsUpdate = true, b != 0x3f
		}
		isAtStart = false
		if _, err := decoder.Write(encoded[at : at+1]); err != nil {
			return nil, err
		}
		if endsUpdate {
			check(decoder.Close())
			isAtStart, isUpdate = true, false
		}
	}
	return fields, decoder.Close()
}

var errLateUpdate = errors.New("a table size update follows a field")

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
