// CSV for the spreadsheet of whoever sits at this browser.

// Spreadsheets take the decimal separator from the system's region, and expect semicolons where it is a comma.
const decimal = new Intl.NumberFormat(navigator.language).format(1.5).includes(",") ? "," : ".";

// forSpreadsheet are the parameters of such a file.
export const forSpreadsheet = { format: "csv", spreadsheet: "true", decimal };
