//! Spreadsheets: reads one sheet of an .xlsx or .ods workbook as a table.
//!
//! Both are zip archives with XML, which is read as a stream. The crate `calamine` would hold all
//! sheets of an .ods file in memory, where a few bytes can repeat a cell a hundred million times.

mod budget;
mod cells;
mod ods;
mod xlsx;
mod xml;

use super::import::Import;
use super::record::{Step, Values};
use super::table_choice::Tables;
use super::tables::layout::{Rows, Sample};
use super::{FileError, Input, ReadOptions};
use xml::Archive;

pub fn read(file: &mut dyn Input, import: &mut Import) -> Step {
    let no_workbook = || {
        FileError::new(
            "the file is no complete .xlsx or .ods workbook",
            "if it is an archive, unpack it; otherwise save it again as .xlsx or CSV",
        )
    };
    let mut archive = Archive::open(file).ok_or_else(no_workbook)?;
    if archive.parts.index_for_name(xlsx::WORKBOOK).is_some() {
        read_xlsx(&mut archive, import)
    } else if archive.parts.index_for_name(ods::CONTENT).is_some() {
        read_ods(&mut archive, import)
    } else {
        Err(no_workbook().into())
    }
}

fn read_xlsx(archive: &mut Archive, import: &mut Import) -> Step {
    let workbook = xlsx::Workbook::open(archive)?;
    let mut tables = Tables::default();
    for (name, path) in &workbook.sheets {
        add_sheet(
            &mut tables,
            name,
            &mut |each| workbook.rows(archive, path, &xlsx::MergedCells::new(), each),
            import.options,
        )?;
    }
    let chosen = tables.choose("sheet", import)?;
    let Some((_, path)) = workbook
        .sheets
        .iter()
        .find(|(name, _)| Some(name) == chosen.as_ref())
    else {
        return Ok(());
    };
    archive.budget.begin_pass();
    let merged = xlsx::find_merged_cells(archive, path)?;
    let rows: Rows = &mut |each| {
        archive.budget.begin_pass();
        workbook.rows(archive, path, &merged, each)
    };
    import_sheet("an .xlsx workbook", rows, import)
}

fn read_ods(archive: &mut Archive, import: &mut Import) -> Step {
    let tables = list_ods_sheets(archive, import.options)?;
    let Some(chosen) = tables.choose("sheet", import)? else {
        return Ok(());
    };
    let rows: Rows = &mut |each| {
        archive.budget.begin_pass();
        let mut sheets = ods::Sheets::open(archive)?;
        while sheets.next_sheet()?.ok_or_else(xml::damaged)? != chosen {}
        sheets.rows(each)
    };
    import_sheet("an .ods workbook", rows, import)
}

fn list_ods_sheets(archive: &mut Archive, options: &ReadOptions) -> Result<Tables, FileError> {
    let mut tables = Tables::default();
    let mut sheets = ods::Sheets::open(archive)?;
    while let Some(name) = sheets.next_sheet()? {
        add_sheet(&mut tables, &name, &mut |each| sheets.rows(each), options)?;
    }
    Ok(tables)
}

fn add_sheet(
    tables: &mut Tables,
    name: &str,
    rows: Rows,
    options: &ReadOptions,
) -> Result<(), FileError> {
    let sample = Sample::take(rows).checked()?;
    if sample.is_empty() {
        return Ok(());
    }
    // a sheet without a header can still be chosen, and then gets the message for that
    tables.add(name, &Values::new(), options)?;
    sample
        .into_records(options)
        .iter()
        .try_for_each(|values| tables.add(name, values, options))
}

fn import_sheet(kind: &str, rows: Rows, import: &mut Import) -> Step {
    let layout = Sample::take(rows).into_layout(import.options)?;
    layout.for_sheet().import(kind, rows, import)
}
