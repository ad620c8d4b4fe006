// Prints the value of each expression as JSON, in the notation of an index. The test appends the
// classes Document and Cases.
using System;
using System.Collections;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
var document = JsonSerializer.Deserialize<Document>(Console.In.ReadToEnd());
foreach (var method in typeof(Cases).GetMethods().Where(m => m.IsStatic).OrderBy(m => int.Parse(m.Name[1..])))
{
    try { Console.WriteLine(JsonSerializer.Serialize(Plain(method.Invoke(null, new object[] { document })))); }
    catch (Exception) { Console.WriteLine("error"); }
}

static object Plain(object value) => value switch
{
    DateTimeOffset d => Plain(d.UtcDateTime),
    DateTime d => d.ToString("o"),
    double n when !double.IsFinite(n) => "not finite",
    TimeOnly t => t.ToString("o"),
    Enum or string => value.ToString(),
    IEnumerable items => items.Cast<object>().Select(Plain).ToList(),
    _ => value,
};
