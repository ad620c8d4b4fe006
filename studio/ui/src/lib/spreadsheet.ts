// CSV options that suit the spreadsheet program of this browser's user.

// Spreadsheets take the decimal separator from the system locale. Where it is a comma, they expect
// semicolons between columns. The server switches to semicolons by itself if the parameter
// `decimal` is a comma.
const decimal = new Intl.NumberFormat(navigator.language).format(1.5).includes(",") ? "," : ".";

// spreadsheetParams are the query parameters that request such a CSV file.
export const spreadsheetParams = { format: "csv", spreadsheet: "true", decimal };
