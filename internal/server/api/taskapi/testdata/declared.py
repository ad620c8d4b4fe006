# Writes declared.xlsx.
from datetime import timedelta

from openpyxl import Workbook
from openpyxl.worksheet.table import Table, TableColumn

book = Workbook()
book.remove(book.active)


def add_sheet(name, *rows):
    sheet = book.create_sheet(name)
    for row in rows:
        sheet.append(row)
    return sheet


sheet = add_sheet("Notes", ["Stock", "Draft", "May"], [], [None, "Sku", "Qty"], ["check", "x", 4, None, "p", 1],
                  [None, "y", 5, None, "q", 2], [None, "All", 9], [None, "Counted by hand"])
sheet.add_table(Table(displayName="Stock", ref="B3:C6", totalsRowCount=1))
columns = [TableColumn(id=1, name="Code"), TableColumn(id=2, name="Size")]
sheet.add_table(Table(displayName="Headless", ref="E4:F5", headerRowCount=0, tableColumns=columns))
add_sheet("Sum", ["Sku", "Qty"], ["x", 4], ["y", 5], [], ["Razem", "=SUM(B2:B3)"])
add_sheet("Hours", ["Task", "Time"], ["a", timedelta(hours=20)], ["b", timedelta(hours=6.5)], ["Total", timedelta(hours=26.5)])
add_sheet("Kit", ["Sku", "Qty", "Bin"], ["x", 4], ["y", 5], ["kit", "=SUM(B2:B3)", 7])
add_sheet("Rates", ["Sku", "Qty", "Rate"], ["x", 4, 2], ["y", 5]).add_table(Table(displayName="Rate", ref="C1:C2"))
add_sheet("Appended", ["Sku", "Qty"], ["x", 4], ["y", 5]).add_table(Table(displayName="Short", ref="A1:B2"))
book.save("declared.xlsx")
