// Reads commands with tab-separated arguments, and prints one line for each query.

import java.io.*;
import java.util.*;
import org.apache.lucene.analysis.*;
import org.apache.lucene.analysis.standard.StandardAnalyzer;
import org.apache.lucene.document.*;
import org.apache.lucene.index.*;
import org.apache.lucene.queryParser.QueryParser;
import org.apache.lucene.search.*;
import org.apache.lucene.search.similar.MoreLikeThis;
import org.apache.lucene.search.spell.*;
import org.apache.lucene.store.RAMDirectory;
import org.apache.lucene.util.Version;

public class FullText {
    static final Version VERSION = Version.LUCENE_36;
    // Before version 2.9, a stop word leaves no gap, as in RavenDB's default analyzer.
    static final Analyzer analyzer = new PerFieldAnalyzerWrapper(
        new StandardAnalyzer(Version.LUCENE_24), Map.of("Title", new StandardAnalyzer(VERSION)));
    static IndexReader reader;
    static SpellChecker checker;

    public static void main(String[] args) throws Exception {
        var writer = new IndexWriter(new RAMDirectory(), new IndexWriterConfig(VERSION, analyzer));
        for (String line : new BufferedReader(new InputStreamReader(System.in)).lines().toList()) {
            String[] a = line.split("\t");
            switch (a[0]) {
                case "add" -> {
                    var document = new Document();
                    for (int i = 1; i < a.length; i++) {
                        document.add(new Field(i == 1 ? "Title" : "Body", a[i], Field.Store.YES, Field.Index.ANALYZED));
                    }
                    writer.addDocument(document);
                }
                case "open" -> {
                    reader = IndexReader.open(writer, true);
                    checker = new SpellChecker(new RAMDirectory());
                    checker.indexDictionary(new LuceneDictionary(reader, "Body"), new IndexWriterConfig(VERSION, null), true);
                }
                case "suggest" -> System.out.println(suggest(a));
                case "proximity" -> System.out.println(proximity(a));
                case "like" -> System.out.println(like(a));
                default -> throw new IllegalArgumentException(line);
            }
        }
    }

    // The checker rates only ten candidates for each suggestion that it is asked for, so this asks for many.
    static String suggest(String[] a) throws Exception {
        checker.setStringDistance(Map.of("Levenshtein", new LevensteinDistance(), "JaroWinkler", new JaroWinklerDistance(),
            "NGram", new NGramDistance()).get(a[2]));
        var mode = a[4].equals("Popularity") ? SuggestMode.SUGGEST_MORE_POPULAR : SuggestMode.SUGGEST_ALWAYS;
        String[] words = checker.suggestSimilar(a[1], 1000, reader, "Body", mode, Float.parseFloat(a[3]));
        return String.join(" ", Arrays.copyOf(words, Math.min(words.length, Integer.parseInt(a[5]))));
    }

    static String proximity(String[] a) throws Exception {
        var query = new QueryParser(VERSION, a[1], analyzer).parse("\"" + a[2] + "\"~" + a[3]);
        return String.join(" ", search(query).keySet().stream().map(Object::toString).toList());
    }

    // Prints "tie" if the limit falls between terms of equal weight, where Lucene's choice is arbitrary.
    static String like(String[] a) throws Exception {
        int id = Integer.parseInt(a[1]), termsMax = Integer.parseInt(a[5]);
        var like = new MoreLikeThis(reader);
        like.setAnalyzer(analyzer);
        like.setFieldNames(a[2].split(","));
        like.setMinTermFreq(Integer.parseInt(a[3]));
        like.setMinDocFreq(Integer.parseInt(a[4]));
        like.setMaxDocFreq(Integer.parseInt(a[6]));
        like.setMinWordLen(Integer.parseInt(a[7]));
        like.setMaxQueryTerms(termsMax + 1);
        like.setBoost(true);
        var terms = ((BooleanQuery) like.like(id)).getClauses();
        if (terms.length > termsMax && terms[termsMax].getQuery().getBoost() == terms[termsMax - 1].getQuery().getBoost()) {
            return "tie";
        }
        like.setMaxQueryTerms(termsMax);
        like.setBoost(Boolean.parseBoolean(a[8]));
        var scores = search(like.like(id));
        scores.remove(id);
        return String.join(" ", scores.entrySet().stream()
            .map(e -> e.getKey() + ":" + Math.round(1000 * e.getValue() / Collections.max(scores.values()))).toList());
    }

    static TreeMap<Integer, Float> search(Query query) throws Exception {
        var scores = new TreeMap<Integer, Float>();
        for (var hit : new IndexSearcher(reader).search(query, reader.maxDoc()).scoreDocs) {
            scores.put(hit.doc, hit.score);
        }
        return scores;
    }
}
