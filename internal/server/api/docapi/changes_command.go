package docapi

import (
	"context"
	"strconv"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// listen runs the client's commands until the client disconnects or sends an invalid command. An
// invalid command closes the connection with a reason. It does not produce a message of type Error,
// which would crash a Node.js process that does not handle such messages.
func (f *changesSocket) listen(ctx context.Context, conn *websocket.Conn) error {
	conn.SetReadLimit(changesCommandBytesMax)
	for {
		kind, text, err := conn.Read(ctx)
		if err != nil {
			return err
		}
		if kind != websocket.MessageText {
			return &web.CloseError{Status: websocket.StatusUnsupportedData, Reason: "commands must be text messages"}
		}
		command, err := parseChangesCommand(text)
		if err == nil {
			err = f.subscription.Do(command)
		}
		if err != nil {
			return &web.CloseError{Status: websocket.StatusPolicyViolation, Reason: err.Error()}
		}
	}
}

// parseChangesCommand parses a command such as
// {"CommandId":1,"Command":"watch-doc","Param":"users/1","Params":[…]}.
func parseChangesCommand(text []byte) (changes.Command, error) {
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return changes.Command{}, err
	}
	root := doc.Root()
	if root.Kind() != jsondoc.Object {
		return changes.Command{}, &web.InvalidError{What: "the command", JSON: web.Truncate(string(doc.Text())), Want: "a JSON object"}
	}
	id, err := commandID(root)
	if err != nil {
		return changes.Command{}, err
	}
	name, err := web.StringField(root, "Command")
	if err != nil {
		return changes.Command{}, err
	}
	param, err := paramField(root)
	if err != nil {
		return changes.Command{}, err
	}
	params, err := paramsField(root)
	if err != nil {
		return changes.Command{}, err
	}
	return changes.ParseCommand(id, name, param, params)
}

func commandID(root jsondoc.Value) (int64, error) {
	f, ok := root.Field("CommandId")
	if !ok {
		return 0, &web.InvalidError{What: "property CommandId", Want: "an integer"}
	}
	n, ok := f.Int64()
	if !ok {
		return 0, web.FieldError("CommandId", f, "an integer")
	}
	return n, nil
}

// paramField reads the property Param, which is a string or a numeric operation ID.
func paramField(root jsondoc.Value) (string, error) {
	if f, ok := root.Field("Param"); ok {
		if n, ok := f.Int64(); ok {
			return strconv.FormatInt(n, 10), nil
		}
	}
	return web.StringField(root, "Param")
}

// paramsField reads the property Params, an optional array of strings.
func paramsField(root jsondoc.Value) ([]string, error) {
	f, ok := root.Field("Params")
	if !ok || f.Kind() == jsondoc.Null {
		return nil, nil
	}
	if f.Kind() != jsondoc.Array {
		return nil, web.FieldError("Params", f, "an array of strings")
	}
	var list []string
	for item := range f.Items() {
		if item.Kind() != jsondoc.String {
			return nil, web.FieldError("Params", item, "an array of strings")
		}
		list = append(list, item.Str())
	}
	return list, nil
}
