// Describes common cron expressions in words. The server parses all expressions and computes the
// next run times.

// WEEKDAYS is indexed by cron's day of the week, in which both 0 and 7 are Sunday.
const WEEKDAYS = ["Sundays", "Mondays", "Tuesdays", "Wednesdays", "Thursdays", "Fridays", "Saturdays", "Sundays"];

// PRESETS are the expressions that the schedule editor offers. The five fields of an expression are
// the minute, the hour, the day of the month, the month and the day of the week.
export const PRESETS = ["*/15 * * * *", "0 * * * *", "0 */6 * * *", "0 2 * * *", "0 2 * * 0", "0 2 1 * *"];

// describeCron returns a description such as "Daily at 02:00", or the expression itself if it does
// not recognize it. A step such as */15 is described only if it divides the hour or the day evenly,
// because other steps do not give equal intervals.
export function describeCron(cron: string): string {
  const text = cron.trim().split(/\s+/).join(" ");
  let match;
  if (text === "* * * * *") return "Every minute";
  if (text === "0 * * * *") return "Every hour";
  if ((match = /^\*\/(2|3|4|5|6|10|12|15|20|30) \* \* \* \*$/.exec(text))) return `Every ${match[1]} minutes`;
  if ((match = /^0 \*\/(2|3|4|6|8|12) \* \* \*$/.exec(text))) return `Every ${match[1]} hours`;
  if (!(match = /^(\d\d?) (\d\d?) (\*|\d\d?) \* (\*|[0-7])$/.exec(text))) return text;
  const [, minute, hour, day, weekday] = match;
  const at = `at ${hour!.padStart(2, "0")}:${minute!.padStart(2, "0")}`;
  if (day === "*") return `${weekday === "*" ? "Daily" : WEEKDAYS[+weekday!]} ${at}`;
  return weekday === "*" ? `Monthly on day ${day} ${at}` : text;
}
