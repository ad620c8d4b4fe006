package text_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/text"
)

func TestFindLanguage_FindsWordForms(t *testing.T) {
	f := func(language, stored, searched string, want bool) {
		t.Helper()
		a, _ := text.FindLanguage(language)
		got := false
		for _, clause := range a.Search(searched) {
			for term := range a.Terms([]byte(stored)) {
				got = got || len(clause.Terms) == 1 && clause.MatchesTerm(0, term.Text)
			}
		}
		if got != want {
			t.Errorf("%s: a search for %q in %q: got %v, want %v", language, searched, stored, got, want)
		}
	}
	f("English", "crashes", "crash", true)
	f("EnglishAnalyzer", "Jellies", "jelly", true)
	f("english", "Café", "cafe", true)
	f("English", "cafes", "CAFÉ", true)
	f("English", "Cafe\u0301", "caf*", true)
	f("English", "crash", "crush", false)
	f("English", "the end", "the", false)
	f("Arabic", "الكتاب", "كتاب", true)
	f("Danish", "bilerne", "bil", true)
	f("Dutch", "boeken", "boek", true)
	f("Finnish", "talossa", "talo", true)
	f("French", "L’hôpital", "hôpitaux", true)
	f("French", "créées", "creees", true)
	f("French", "les", "les", false)
	f("Lucene.Net.Analysis.De.GermanAnalyzer", "Häuser", "haus", true)
	f("German", "Straße", "strassen", true)
	f("German", "und", "und", false)
	f("Hungarian", "házak", "ház", true)
	f("Irish", "mbád", "bad", true)
	f("Italian", "dell'albero", "alberi", true)
	f("Norwegian", "bilene", "bil", true)
	f("Portuguese", "meninas", "menino", true)
	f("Portuguese", "promoções", "promoção", true)
	f("Portuguese", "promoção", "promocoes", true)
	f("Portuguese", "nao", "nao", false)
	f("French", "été", "ete", true)
	f("Romanian", "orașele", "oraș", true)
	f("Russian", "Ёлки", "елка", true)
	f("Spanish", "información", "informaciones", true)
	f("Spanish", "habitaciones", "habitacion", true)
	f("Swedish", "bilarna", "bil", true)
	f("Tamil", "வீடுகள்", "வீடு", true)
	f("Turkish", "KİTAPLARI", "kitap", true)
	f("Turkish", "Ankara'da", "ankara", true)
}

func TestFindLanguage_FindsEveryWordAsWritten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		word := rapid.StringMatching(`[a-zA-Zäéñışç']{1,12}|\p{Arabic}{1,8}|\p{Tamil}{1,8}|[а-яё]{1,9}`).Draw(t, "word")
		for _, name := range text.Languages() {
			a, _ := text.FindLanguage(name)
			stored := map[string]bool{}
			for term := range a.Terms([]byte(word)) {
				stored[string(term.Text)] = true
			}
			for _, term := range a.Phrase(word).Terms {
				if !stored[string(term.Text)] {
					t.Fatalf("%s: the text lacks the term %q of the search", name, term.Text)
				}
			}
		}
	})
}
