package transform

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/spelling"
	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

var (
	// addFunctions are the methods of the value that loadTo returns, which add an extension to its
	// row.
	addFunctions = []string{"addAttachment", "addCounter", "addTimeSeries"}
	// readFunctions read the attachments, counters and time series of the current document.
	readFunctions = []string{
		"getAttachments", "hasAttachment", "loadAttachment", "getCounters", "hasCounter", "loadCounter", "getTimeSeries",
		"hasTimeSeries", "loadTimeSeries",
	}
	// typeFunctions maps the functions that exist for only one type of ETL to that type.
	typeFunctions = map[string]connection.Type{
		"varchar": connection.SQL, "nvarchar": connection.SQL, "partitionBy": connection.Olap,
		"noPartition": connection.Olap, "$customPartitionValue": connection.Olap,
		"addAttachment": connection.Raven, "addCounter": connection.Raven, "addTimeSeries": connection.Raven,
	}
	// patchFunctions exist in every script runtime, but a transform rejects calls to them.
	patchFunctions = strings.Fields("put del cmpxchg include incrementCounter deleteCounter counterRaw timeseries attachments attachmentContent")
	// callLikeKeywords are the JavaScript keywords that can precede a parenthesis, and so look like
	// calls.
	callLikeKeywords = strings.Fields("if for while switch catch function return typeof void delete throw new in " +
		"of instanceof do else case await yield async super import with default extends")
)

// errorAt returns a *script.ParseError at the position of a token of the script.
func (t *Transformer) errorAt(token javascript.Token, format string, args ...any) error {
	before := t.transform.Script[:token.Off]
	column := utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:]) + 1
	return &script.ParseError{
		Line: strings.Count(before, "\n") + 1, Col: column, Msg: fmt.Sprintf(format, args...), Source: t.transform.Script,
	}
}

func didYouMean(word string, candidates ...string) string {
	if suggestion := spelling.Suggest(word, candidates...); suggestion != "" {
		return "; did you mean " + suggestion + "?"
	}
	return ""
}

// checkFunctions rejects calls to functions that do not exist or are not available to this task.
//
// The first loop rejects the names in typeFunctions that belong to another type of ETL. Normally
// only a call counts as a use, and only if the script does not define the name itself. There are
// two exceptions. $customPartitionValue is a variable, so any mention counts. The addFunctions are
// methods, whose calls info.calls does not record, so any mention counts unless the script may
// define the name. The second loop checks all other calls.
func (t *Transformer) checkFunctions(info *scriptInfo) error {
	for _, name := range slices.Sorted(maps.Keys(typeFunctions)) {
		isUsed := slices.ContainsFunc(info.calls, func(c javascript.Token) bool { return c.Text == name }) ||
			name[0] == '$' || slices.Contains(addFunctions, name) && !info.maybeDefined[name]
		if etlType := typeFunctions[name]; info.mentions(name) && isUsed && etlType != t.def.EtlType &&
			(!info.maybeDefined[name] || name[0] == '$') {
			return t.errorAt(info.firstUse[name], "%s belongs to ETL of the type %s, and this task is of the type %s", name,
				etlType, t.def.EtlType)
		}
	}
	known, err := t.globals()
	if err != nil {
		return err
	}
	known = slices.Concat(readFunctions, []string{loadPrefix, "varchar", "nvarchar", "partitionBy", "noPartition"}, known)
	for _, call := range info.calls {
		name := call.Text
		switch {
		case info.maybeDefined[name] || strings.HasPrefix(name, loadPrefix) || slices.Contains(callLikeKeywords, name):
		case slices.Contains(patchFunctions, name):
			return t.errorAt(call, "%s() belongs to patches: an ETL script reads its document, and sends by loadTo", name)
		case slices.Contains(addFunctions, name):
			return t.errorAt(call, "%s() is a method of what loadTo returns: loadToOrders(this).%[1]s(...)", name)
		case !slices.Contains(known, name):
			if n := len(loadPrefix); len(name) > n && spelling.Distance(name[:n], loadPrefix) <= 1 {
				known = append(known, loadPrefix+name[n:])
			}
			for _, f := range info.functions {
				known = append(known, f.Text)
			}
			return t.errorAt(call, "there is no function %s%s", name, didYouMean(name, known...))
		}
	}
	return nil
}

// globals returns the global names that are defined for every script.
func (t *Transformer) globals() (names []string, err error) {
	p, err := t.engine.Compile("Object.getOwnPropertyNames(globalThis)", script.Expression)
	if err != nil {
		return nil, err
	}
	result, err := t.engine.Run(context.Background(), p, script.Input{Limits: scriptLimits})
	if err != nil {
		return nil, err
	}
	return names, json.Unmarshal(result.Returned, &names)
}

// resolveTargets validates and records the targets that the script loads to.
func (t *Transformer) resolveTargets(info *scriptInfo) error {
	if t.def.EtlType == connection.AI {
		if !info.mentions("embeddings") || len(info.targets) > 0 || info.computedTarget != nil {
			return t.errorAt(javascript.Token{}, "the script must call embeddings.generate({Name: this.Name}), and not loadTo")
		}
		t.targets = t.transform.Collections
		return nil
	}
	if t.hasDynamicTargets = info.computedTarget != nil; t.hasDynamicTargets && t.isRaven() {
		return t.errorAt(*info.computedTarget,
			"the collection must be a string literal, as in loadTo('Orders', ...): the task has to know where to delete the output of a document")
	}
	if len(info.targets) == 0 && !t.hasDynamicTargets {
		return t.errorAt(javascript.Token{},
			"the script never calls loadTo, so nothing would be sent: add a call such as %s, or leave the script empty to send documents as they are",
			t.exampleCall())
	}
	for _, target := range info.targets {
		if err := t.checkTarget(target.name); err != nil {
			return t.markUndeclared(target.name, t.errorAt(target.token, "%v", err))
		}
		if !slices.Contains(t.targets, target.name) {
			t.targets = append(t.targets, target.name)
		}
	}
	return nil
}

func (t *Transformer) exampleCall() string {
	name := "Orders"
	if declared, _ := t.declaredTargets(); len(declared) > 0 {
		name = declared[0]
	} else if len(t.transform.Collections) > 0 {
		name = t.transform.Collections[0]
	}
	return "loadTo('" + name + "', this)"
}

// declaredTargets returns the targets that the definition lists, and the name of the property that
// lists them. property is empty if any target is allowed.
func (t *Transformer) declaredTargets() (names []string, property string) {
	switch {
	case t.def.EtlType == connection.SQL:
		for _, table := range t.def.Tables {
			names = append(names, table.TableName)
		}
		return names, "SqlTables"
	case t.def.EtlType == connection.ElasticSearch && len(t.def.ElasticIndexes) > 0:
		for _, index := range t.def.ElasticIndexes {
			names = append(names, index.IndexName)
		}
		return names, "ElasticIndexes"
	}
	return nil, ""
}

// checkTarget returns an *Error if name is not a valid target for the destination.
func (t *Transformer) checkTarget(name string) error {
	hasDefaultExchange := t.def.EtlType == connection.Queue && t.def.BrokerType == connection.RabbitMQ
	switch {
	case name == "" && !hasDefaultExchange:
		return errorf("the name of the target is empty")
	case len(name) > targetBytesMax || strings.ContainsFunc(name, unicode.IsControl):
		return errorf("the name of a target must have at most %d bytes, and no control characters", targetBytesMax)
	case t.isDeclared(name):
		return nil
	}
	names, property := t.declaredTargets()
	hint := didYouMean(name, names...)
	if hint == "" {
		hint = ": add it there"
	}
	return errorf("%s has no %q%s", property, name, hint)
}

// isDeclared reports whether the definition lists the target, or need not list it.
func (t *Transformer) isDeclared(target string) bool {
	names, property := t.declaredTargets()
	return property == "" || slices.ContainsFunc(names, func(declared string) bool {
		// A table name may be quoted and qualified with a schema.
		unqualified := strings.Trim(declared[strings.LastIndexByte(declared, '.')+1:], "\"`[]")
		return strings.EqualFold(declared, target) || t.def.EtlType == connection.SQL && strings.EqualFold(unqualified, target)
	})
}

// markUndeclared wraps err in an *UndeclaredTargetError unless the target is declared.
func (t *Transformer) markUndeclared(target string, err error) error {
	if t.isDeclared(target) {
		return err
	}
	return &UndeclaredTargetError{err}
}
