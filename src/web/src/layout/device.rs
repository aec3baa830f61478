//! Device: the client of a session as people read it, with its icon.

use serde::Serialize;
use sojourn_base::text::{Text, text};
use sojourn_identity::split_device_label;

/// The browser or program of a session.
#[derive(Debug, Clone, Serialize)]
pub struct DisplayDevice {
    name: Text,
    /// A name in `icons.html`.
    icon: &'static str,
}

impl DisplayDevice {
    /// Reads the label that a session stores: `Firefox on Linux`, `curl 8.5` or `unknown`.
    pub fn of(label: &str) -> Self {
        match label.split_once(" on ") {
            Some((browser, system)) => Self {
                name: text!("common-device", browser = browser, system = system),
                icon: match system {
                    "iPhone" | "Android" => "phone",
                    "iPad" => "tablet",
                    _ => "computer",
                },
            },
            None if matches!(label, "" | "unknown") => Self {
                name: text!("common-device-unknown"),
                icon: "app",
            },
            None => Self {
                name: label.to_owned().into(),
                icon: "program",
            },
        }
    }
}

/// The name of a passkey. If its owner gave none, it has the English label of the browser that
/// created it, or is called `Passkey`.
pub fn passkey_name(name: String) -> Text {
    match split_device_label(&name) {
        Some((browser, system)) => text!("common-device", browser = browser, system = system),
        None if name == "Passkey" => text!("passkey-unnamed"),
        None => name.into(),
    }
}
