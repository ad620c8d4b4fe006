// Prints internal/query/linq/dotnet/cultures.jsonl.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text.Encodings.Web;
using System.Text.Json;

var regional = ("bg-BG ca-ES cs-CZ da-DK de-AT de-CH de-DE el-GR en-AU en-CA en-GB en-IE en-IN en-NZ en-SG en-US en-ZA " +
    "es-AR es-CL es-CO es-ES es-MX et-EE fi-FI fr-BE fr-CA fr-CH fr-FR he-IL hi-IN hr-HR hu-HU id-ID is-IS it-CH it-IT " +
    "ja-JP ko-KR lt-LT lv-LV nb-NO nl-BE nl-NL pl-PL pt-BR pt-PT ro-RO ru-RU sk-SK sl-SI sv-SE tr-TR uk-UA vi-VN " +
    "zh-CN zh-HK zh-TW").Split(' ');
var options = new JsonSerializerOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
foreach (var name in regional.Union(regional.Select(n => n[..2])).Append("").Order(StringComparer.Ordinal))
{
    var culture = new CultureInfo(name);
    var n = culture.NumberFormat;
    var d = culture.DateTimeFormat;
    object Conventions(string Point, string Group, int[] GroupSizes, int Digits, decimal one, string format) => new
    {
        Point, Group, GroupSizes, Digits,
        Positive = one.ToString(format, culture).Replace("1", "#"),
        Negative = (-one).ToString(format, culture).Replace("1", "#"),
    };
    Console.WriteLine(JsonSerializer.Serialize(new
    {
        Name = name,
        Number = Conventions(n.NumberDecimalSeparator, n.NumberGroupSeparator, n.NumberGroupSizes, n.NumberDecimalDigits, 1, "N0"),
        Currency = Conventions(n.CurrencyDecimalSeparator, n.CurrencyGroupSeparator, n.CurrencyGroupSizes, n.CurrencyDecimalDigits, 1, "C0"),
        Percent = Conventions(n.PercentDecimalSeparator, n.PercentGroupSeparator, n.PercentGroupSizes, n.PercentDecimalDigits, 0.01m, "P0"),
        Minus = n.NegativeSign, Plus = n.PositiveSign, PercentSign = n.PercentSymbol,
        DatePatterns = new Dictionary<string, string>
        {
            ["d"] = d.ShortDatePattern, ["D"] = d.LongDatePattern, ["t"] = d.ShortTimePattern, ["T"] = d.LongTimePattern,
            ["M"] = d.MonthDayPattern, ["Y"] = d.YearMonthPattern,
        },
        d.DateSeparator, d.TimeSeparator, AM = d.AMDesignator, PM = d.PMDesignator, Era = d.GetEraName(1),
        Days = new { Short = d.AbbreviatedDayNames, Long = d.DayNames },
        Months = new { Short = d.AbbreviatedMonthNames[..12], Long = d.MonthNames[..12] },
        GenitiveMonths = new { Short = d.AbbreviatedMonthGenitiveNames[..12], Long = d.MonthGenitiveNames[..12] },
    }, options));
}
