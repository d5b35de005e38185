package metrics

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/swim-go/swim"
)

// Handler responds with the metrics of a node in the text format of Prometheus.
// It also works after the node has stopped.
func Handler(node *swim.Node) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		_, _ = w.Write(appendText(nil, node.Stats())) // the client has gone
	})
}

func appendText(b []byte, s swim.Stats) []byte {
	last := ""
	for sample := range All(s) {
		if sample.Name != last {
			last = sample.Name
			b = append(b, "# HELP "+last+" "+helpEscapes.Replace(sample.Help)+"\n"...)
			b = append(b, "# TYPE "+last+" "+sample.Type.String()+"\n"...)
		}
		if sample.Type != Histogram {
			b = appendValue(b, last, sample.Labels, sample.Value)
			continue
		}
		for _, bucket := range sample.Buckets {
			b = appendValue(b, last+"_bucket", []Label{{"le", number(bucket.Bound)}}, float64(bucket.Count))
		}
		b = appendValue(b, last+"_bucket", []Label{{"le", "+Inf"}}, float64(sample.Count))
		b = appendValue(b, last+"_sum", nil, sample.Value)
		b = appendValue(b, last+"_count", nil, float64(sample.Count))
	}
	return b
}

var (
	helpEscapes  = strings.NewReplacer(`\`, `\\`, "\n", `\n`)
	labelEscapes = strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)
)

func appendValue(b []byte, name string, labels []Label, value float64) []byte {
	b = append(b, name...)
	separator := byte('{')
	for _, l := range labels {
		b = append(b, separator)
		b = append(b, l.Name+`="`+labelEscapes.Replace(l.Value)+`"`...)
		separator = ','
	}
	if len(labels) > 0 {
		b = append(b, '}')
	}
	return append(b, " "+number(value)+"\n"...)
}

func number(f float64) string { return strconv.FormatFloat(f, 'g', -1, 64) }
