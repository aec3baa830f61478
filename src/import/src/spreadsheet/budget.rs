//! Budget: limits the work of one pass over a workbook, by the size of its file.
//!
//! A few bytes can repeat a row, a shared text or a whole sheet. So the XML of all parts and the
//! cells that it yields share one limit. Each pass begins with a full budget: the pass that imports
//! repeats an earlier one, and therefore never fails halfway.

use crate::FileError;
use crate::record::Value;

/// How much a workbook may grow when it is unpacked. Real sheets stay below 100, bombs come near 1,000.
pub const RATIO_MAX: u64 = 300;
/// What even the smallest file may yield.
const BYTES_MIN: u64 = 16 << 20;
/// The largest part, and as much again for its cells.
const BYTES_MAX: u64 = 2 << 30;
/// What a cell costs besides its text: about the size of its XML.
const CELL_BYTES: usize = 32;
const EMPTY_CELL_BYTES: usize = 4;

pub struct Budget {
    bytes_max: u64,
    spent_bytes: u64,
}

impl Budget {
    pub fn for_file(file_bytes: u64) -> Self {
        Self {
            bytes_max: file_bytes
                .saturating_mul(RATIO_MAX)
                .clamp(BYTES_MIN, BYTES_MAX),
            spent_bytes: 0,
        }
    }

    pub fn begin_pass(&mut self) {
        self.spent_bytes = 0;
    }

    pub fn spend(&mut self, bytes: usize) -> Result<(), FileError> {
        self.spent_bytes += bytes as u64;
        if self.spent_bytes > self.bytes_max {
            return Err(too_large());
        }
        Ok(())
    }

    pub fn spend_cells(&mut self, cells: &[Value]) -> Result<(), FileError> {
        self.spend(cells.iter().map(cell_bytes).sum())
    }
}

fn cell_bytes(cell: &Value) -> usize {
    if *cell == Value::Empty {
        EMPTY_CELL_BYTES
    } else {
        CELL_BYTES + cell.text().len()
    }
}

pub fn too_large() -> FileError {
    FileError::new(
        "the workbook is too large when unpacked",
        "save the sheet with the accounts as CSV",
    )
}
