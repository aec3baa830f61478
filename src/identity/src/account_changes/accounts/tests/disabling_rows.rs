//! An import refuses a row that should disable an account but cannot, so that scripts notice.

use super::*;
use crate::{EarlierRows, ImportOptions, ImportRow};

/// Imports a row with the id 7. Returns why it was refused.
async fn import(identity: &Identity, email: &str, disabled: bool) -> Option<String> {
    let row = ImportRow {
        id: "7".into(),
        email: email.into(),
        disabled: Some(disabled),
        ..ImportRow::default()
    };
    let mut report = identity
        .import
        .import_accounts(
            vec![row],
            &ImportOptions::default(),
            &mut EarlierRows::default(),
        )
        .await
        .expect("import the row");
    report.refused.pop().map(|row| row.why)
}

#[tokio::test]
async fn row_with_another_address_is_refused() {
    let (identity, _) = Identity::with_in_memory_log();
    assert_eq!(import(&identity, ADA, false).await, None);
    let why = import(&identity, "left@example.com", true).await;
    assert!(why.expect("refuse the row").contains(ADA));
    assert_eq!(import(&identity, ADA, true).await, None);
    assert_eq!(import(&identity, "left@example.com", true).await, None);
}
