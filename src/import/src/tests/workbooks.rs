//! Workbooks: kinds of cells that the samples do not have, and archives that unpack to too much.

use std::io::Write;

use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::*;

pub fn archive(parts: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (path, content) in parts {
        archive
            .start_file(
                *path,
                SimpleFileOptions::default().compression_method(zip::CompressionMethod::Deflated),
            )
            .expect("begin a part");
        archive.write_all(content).expect("write a part");
    }
    archive.finish().expect("finish the archive").into_inner()
}

/// A workbook that counts from 1904, with the header `email,NAME` and one row for each cell.
fn xlsx(name: &str, cells: &[&str]) -> Vec<u8> {
    let relations = r#"<Relationships><Relationship Id="1" Type="x/worksheet" Target="s.xml"/>
        <Relationship Id="2" Type="x/styles" Target="/f.xml"/><Relationship Id="3" Type="x/sharedStrings" Target="t.xml"/></Relationships>"#;
    let workbook = r#"<workbook><workbookPr date1904="1"/><sheet name="A" r:id="1"/></workbook>"#;
    let styles = r#"<s><numFmt numFmtId="164" formatCode="00000"/><cellXfs><xf/><xf numFmtId="14"/><xf numFmtId="164"/></cellXfs></s>"#;
    let texts = format!(
        "<sst><si><t>email</t></si><si><t>{name}</t></si><si><r><t>a@</t></r><r><t>example.com</t></r><rPh><t>x</t></rPh></si></sst>"
    );
    let rows: String = cells
        .iter()
        .map(|cell| format!(r#"<row><c t="s"><v>2</v></c>{cell}</row>"#))
        .collect();
    let sheet = format!(
        r#"<sheetData><row><c t="s"><v>0</v></c><c t="s"><v>1</v></c></row>{rows}</sheetData>"#
    );
    archive(&[
        ("xl/_rels/workbook.xml.rels", relations.as_bytes()),
        ("xl/workbook.xml", workbook.as_bytes()),
        ("f.xml", styles.as_bytes()),
        ("xl/t.xml", texts.as_bytes()),
        ("xl/s.xml", sheet.as_bytes()),
    ])
}

fn ods(rows: &str) -> Vec<u8> {
    archive(&[(
        "content.xml",
        format!(r#"<t:table t:name="A">{rows}</t:table>"#).as_bytes(),
    )])
}

#[test]
fn xlsx_cells_are_read_as_shown() {
    for (cell, expected) in [
        (r#"<c s="1"><v>43860</v></c>"#, "department=2024-01-31"),
        (r#"<c s="2"><v>7</v></c>"#, "department=00007"),
        ("<c><v>1.23456789012E+11</v></c>", "department=123456789012"),
        (
            r#"<c t="inlineStr"><is><t>R&amp;D&#33;</t></is></c>"#,
            "department=R&D!",
        ),
        (
            r#"<c t="str"><f>A1</f><v>Sales</v></c>"#,
            "department=Sales",
        ),
        ("<c><v>12345678901234500</v></c>", "has lost digits"),
        (r#"<c t="e"><v>#N/A</v></c>"#, "error of a formula"),
        ("<c><f>A1</f><v/></c>", "formula without a result"),
    ] {
        let rows = rows(xlsx("department", &[cell]));
        assert!(rows[0].contains(expected), "{rows:?}");
    }
}

#[test]
fn ods_comments_are_not_content() {
    let cell = "<t:table-cell><o:annotation><x:p>old</x:p></o:annotation><x:p>Ada<x:s/>King &lt;<x:a>a@example.com</x:a>&gt;</x:p></t:table-cell>";
    assert_eq!(
        rows(ods(&format!("<t:table-row>{cell}</t:table-row>"))),
        ["a@example.com first=Ada last=King"]
    );
}

#[test]
fn merged_cell_applies_to_all_its_rows() {
    let merges = r#"<mergeCells><mergeCell ref="B2:B3"/></mergeCells>"#;
    let xlsx = xlsx("blocked", &["<c><v>1</v></c>", "", merges]);
    let cell = |text: &str| format!("<t:table-cell><x:p>{text}</x:p></t:table-cell>");
    let row = |first: &str, rest: &str| format!("<t:table-row>{}{rest}</t:table-row>", cell(first));
    let merged = r#"<t:table-cell t:number-rows-spanned="2"><x:p>1</x:p></t:table-cell>"#;
    let ods = ods(&[
        row("email", &cell("blocked")),
        row("a@example.com", merged),
        row("a@example.com", "<t:covered-table-cell/>"),
        row("a@example.com", ""),
    ]
    .concat());
    for file in [xlsx, ods] {
        let expected = [true, true, false].map(|is| format!("a@example.com disabled={is}"));
        assert_eq!(rows(file), expected);
    }
}

#[test]
fn sheet_can_be_named() {
    let named = ReadOptions {
        table: Some("info".into()),
        ..options()
    };
    assert_refused(sample("workbook.xlsx"), &named, &["no header"]);
    assert_refused(sample("workbook.ods"), &named, &["no header"]);
}

#[test]
fn absurd_workbooks_are_refused() {
    let cell = |repeat: &str| format!("<t:table-cell {repeat}><x:p>x</x:p></t:table-cell>");
    for (file, why) in [
        (xlsx("id", &[r#"<c r="XFD2"><v>1</v></c>"#]), "columns"),
        (xlsx("id", &[r#"</row><row r="9999999999">"#]), "too large"),
        (
            ods(&cell(r#"t:number-columns-repeated="2000000000""#)),
            "columns",
        ),
        (
            ods(&format!(
                r#"<t:table-row t:number-rows-repeated="2000000000">{}</t:table-row>"#,
                cell("")
            )),
            "too large",
        ),
        (
            ods(&format!("<a>{}</a>", " ".repeat(9_000)).repeat(2_000)),
            "too large",
        ),
        (ods(&" ".repeat(200_000)), "too large"),
        (ods(&"<a>".repeat(100)), "damaged"),
    ] {
        assert_refused(file, &options(), &[why]);
    }
}

#[test]
fn repeated_rows_and_spaces_are_limited() {
    let cell = |text: &str| format!("<t:table-cell><x:p>{text}</x:p></t:table-cell>");
    let repeated = |count: usize, department: &str| {
        let header = cell("email") + &cell("department");
        let cells = cell("a@example.com") + &cell(department);
        ods(&format!(
            r#"<t:table-row>{header}</t:table-row><t:table-row t:number-rows-repeated="{count}">{cells}</t:table-row>"#
        ))
    };
    assert_eq!(rows(repeated(100, "Sales")).len(), 100);
    let spaces = cell(r#"<x:s x:c="100000"/>"#).repeat(200);
    for file in [repeated(10_000, &"x".repeat(2_000)), ods(&spaces)] {
        assert_refused(file, &options(), &["too large when unpacked"]);
    }
}

#[test]
fn sheets_that_name_one_part_share_limit() {
    let mut relations = String::new();
    let mut sheets = String::new();
    for id in 0..256 {
        relations += &format!(r#"<Relationship Id="{id}" Type="x/worksheet" Target="s.xml"/>"#);
        sheets += &format!(r#"<sheet name="{id}" r:id="{id}"/>"#);
    }
    let part = format!("<sheetData>{}</sheetData>", "x".repeat(100_000));
    let file = archive(&[
        ("xl/_rels/workbook.xml.rels", relations.as_bytes()),
        ("xl/workbook.xml", sheets.as_bytes()),
        ("xl/s.xml", part.as_bytes()),
    ]);
    assert_refused(file, &options(), &["too large when unpacked"]);
}
