package text_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/text"
)

func TestFindCollation_OrdersByAlphabet(t *testing.T) {
	for culture, words := range map[string]string{
		"": "Ärger bach Zorn", "De": "Affe Ärger Arm", "DeAt": "Adam Ärger Zorn", "Sv": "Zorn Åsa Ärla Öl", "SvFi": "Zorn Åsa Ärla",
		"Da": "Zorn Ære Øl Ås", "No": "Zorn Ære Øl Ås", "NbNo": "Zorn Ære Øl Ås", "Fi": "Zorn Åsa Äiti", "Es": "nube ñame oso",
		"Es419": "nube ñame", "Cs": "cukr čaj hora chata", "Pl": "lato lwy łąka", "Tr": "Irmak ışık İnce iz", "Ru": "еда ёж жук",
		"Uk": "гуси ґава дім", "Hr": "cura čaj ćup", "SrLatnRs": "cura čaj ćup", "Hu": "cukor csak", "Lt": "yra jau",
		"Bs": "cura čaj ćup", "Gl": "nube ñame", "Ro": "azi ăla suc șa", "Sk": "hora chata", "Sl": "cura čaj", "Vi": "du đa", "Ko": "가 나",
		"Et": "saar zoo tee", "Is": "zeta þak æði", "Zh": "北京 上海 中国", "ZhChs": "北京 上海 中国", "ZhCn": "北京 上海",
		"ZhTw": "上海 中國 北京", "ZhHant": "上海 中國 北京", "Ja": "あ イ う", "El": "άλφα αυγό", "pt-BR": "água bom", "Fil": "nube ñame",
	} {
		a, ok := text.FindCollation(culture + "CollationAnalyzer")
		if !ok {
			t.Errorf("culture %q is unknown", culture)
			continue
		}
		collator := a.Collation().NewCollator(false)
		previous := ""
		for word := range strings.FieldsSeq(words) {
			key := string(collator.Key([]byte(joinedTerms(a, word))))
			if key <= previous {
				t.Errorf("culture %q: %s is out of order in %s", culture, word, words)
			}
			previous = key
		}
	}
	for _, name := range []string{"", "Sv", "XxCollationAnalyzer", "SwedishCollationAnalyzer"} {
		if _, ok := text.FindCollation(name); ok {
			t.Errorf("found an analyzer named %q, want none", name)
		}
	}
}

func TestFoldRune_JoinsUpperAndLowerCase(t *testing.T) {
	for r := range rune(0x20000) {
		if r != 'ı' && scalar.FoldRune(r) != scalar.FoldRune(unicode15.ToUpperRune(r)) || scalar.FoldRune(r) != scalar.FoldRune(unicode15.ToLowerRune(r)) {
			t.Errorf("%c and its other case are folded differently", r)
		}
	}
}

func FuzzCollator(f *testing.F) {
	f.Add("Sv", "Åsa 007")
	f.Add("ZhHant", "中\u0301\u0323\x00٣")
	f.Fuzz(func(_ *testing.T, culture, s string) {
		if a, ok := text.FindCollation(culture + "CollationAnalyzer"); ok {
			for term := range a.Terms([]byte(s)) {
				a.Collation().NewCollator(false).Key(term.Text)
				a.Collation().NewCollator(true).Key(term.Text)
			}
		}
	})
}
