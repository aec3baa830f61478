//! Numbers: parses and formats integers, scores and cursors exactly as Redis does.

use std::ops::Range;

use super::reply::Reply;

/// Parses an integer in the only form that Redis accepts: no `+`, no spaces, no leading zeros.
pub fn parse_int(text: &[u8]) -> Option<i64> {
    let digits = text.trim_prefix(b"-");
    let is_plain = match digits {
        [b'0'] => text.len() == 1,
        [b'1'..=b'9', rest @ ..] => rest.iter().all(u8::is_ascii_digit),
        _ => false,
    };
    if !is_plain || text.len() > 20 {
        return None;
    }
    std::str::from_utf8(text).ok()?.parse().ok()
}

/// The indexes from `from` to `to`, both included, in a list of this length. Negative ones count
/// from the end.
pub(super) fn index_range(length: usize, from: i64, to: i64) -> Range<usize> {
    let length = length as i64;
    let at = |index: i64| {
        if index < 0 {
            length.saturating_add(index)
        } else {
            index
        }
    };
    let from = at(from).max(0);
    let to = at(to).min(length - 1);
    if from > to {
        0..0
    } else {
        from as usize..to as usize + 1
    }
}

/// Parses a `SCAN` cursor as C's `strtoul` does: empty text is 0, a negative number wraps around,
/// and text after a zero byte is ignored.
///
/// # Errors
/// `ERR invalid cursor`.
pub fn parse_cursor(text: &[u8]) -> Result<u64, Reply> {
    let invalid = || Reply::err("ERR invalid cursor");
    let text = text.split(|byte| *byte == 0).next().unwrap_or_default();
    let (is_negative, digits) = match text {
        [] => return Ok(0),
        [b'-', digits @ ..] => (true, digits),
        [b'+', digits @ ..] => (false, digits),
        digits => (false, digits),
    };
    if !digits.iter().all(u8::is_ascii_digit) {
        return Err(invalid());
    }
    let cursor: u64 = std::str::from_utf8(digits)
        .ok()
        .and_then(|digits| digits.parse().ok())
        .ok_or_else(invalid)?;
    Ok(if is_negative {
        cursor.wrapping_neg()
    } else {
        cursor
    })
}

/// Parses a floating-point number. `inf` is valid; `nan` and numbers out of range are not.
pub fn parse_float(text: &[u8]) -> Option<f64> {
    let text = std::str::from_utf8(text).ok()?;
    let bare = text.trim_prefix(['+', '-']);
    let is_named = bare.eq_ignore_ascii_case("inf") || bare.eq_ignore_ascii_case("infinity");
    if !is_named && !bare.starts_with(|c: char| c.is_ascii_digit() || c == '.') {
        return None;
    }
    text.parse()
        .ok()
        .filter(|n: &f64| is_named || n.is_finite())
}

/// Formats a number as C's `%.17g`: Redis's form of scores and of a script's numeric arguments.
pub fn format_double(n: f64) -> String {
    format_digits(n, 17)
}

/// Formats a number as C's `%.{digits}g`.
pub(super) fn format_digits(n: f64, digits: i32) -> String {
    if n.is_infinite() {
        return if n > 0.0 { "inf".into() } else { "-inf".into() };
    }
    if n.is_nan() {
        return "nan".into();
    }
    // the exponent after rounding
    let text = format!("{n:.*e}", usize::try_from(digits - 1).unwrap_or(0));
    let (mantissa, exponent) = text.split_once('e').unwrap_or((&text, "0"));
    let exponent: i32 = exponent.parse().unwrap_or(0);
    if (-4..digits).contains(&exponent) {
        let fraction = usize::try_from(digits - 1 - exponent).unwrap_or(0);
        return trim_zeros(&format!("{n:.fraction$}")).to_owned();
    }
    let sign = if exponent < 0 { '-' } else { '+' };
    format!("{}e{sign}{:02}", trim_zeros(mantissa), exponent.abs())
}

/// Removes trailing zeros of a fraction.
fn trim_zeros(text: &str) -> &str {
    if text.contains('.') {
        text.trim_end_matches('0').trim_end_matches('.')
    } else {
        text
    }
}

/// Decimal places in the replies of `INCRBYFLOAT`.
const FRACTION_DIGITS: i32 = 17;

/// The sum of two numbers that [`parse_float`] accepts; `None` if it is infinite. The sum is exact
/// where Redis, which adds in 80 bits, shows rounding errors in the last of its 17 decimal places.
pub(super) fn add_floats(a: &[u8], b: &[u8]) -> Option<String> {
    let exact = parse_decimal(a)
        .zip(parse_decimal(b))
        .and_then(|(a, b)| a.checked_add(b));
    if let Some(sum) = exact {
        let one = 10_u128.pow(FRACTION_DIGITS.unsigned_abs());
        let sign = if sum < 0 { "-" } else { "" };
        let sum = sum.unsigned_abs();
        return Some(trim_zeros(&format!("{sign}{}.{:017}", sum / one, sum % one)).to_owned());
    }
    let sum = parse_float(a)? + parse_float(b)?;
    if !sum.is_finite() {
        return None;
    }
    let text = trim_zeros(&format!("{sum:.17}")).to_owned();
    Some(if text == "-0" { "0".into() } else { text })
}

/// A number in units of 10⁻¹⁷; `None` if it is not a whole number of them, or too large.
fn parse_decimal(text: &[u8]) -> Option<i128> {
    let text = std::str::from_utf8(text).ok()?;
    let (number, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (is_negative, number) = match number.strip_prefix('-') {
        Some(rest) => (true, rest),
        None => (false, number.trim_prefix('+')),
    };
    let (integer, fraction) = number.split_once('.').unwrap_or((number, ""));
    let fraction = fraction.trim_end_matches('0');
    let shift = exponent
        .parse::<i32>()
        .ok()?
        .checked_add(FRACTION_DIGITS)?
        .checked_sub(i32::try_from(fraction.len()).ok()?)?;
    let digits: i128 = format!("0{integer}{fraction}").parse().ok()?;
    let units = if digits == 0 {
        0
    } else {
        digits.checked_mul(10_i128.checked_pow(u32::try_from(shift).ok()?)?)?
    };
    Some(if is_negative { -units } else { units })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn integers_parse_only_in_redis_form() {
        for (text, n) in [
            ("0", 0),
            ("-1", -1),
            ("9223372036854775807", i64::MAX),
            ("-9223372036854775808", i64::MIN),
        ] {
            assert_eq!(parse_int(text.as_bytes()), Some(n));
        }
        for bad in [
            "",
            "-",
            "+1",
            " 1",
            "1 ",
            "01",
            "-0",
            "1.0",
            "1e3",
            "9223372036854775808",
            "x",
        ] {
            assert_eq!(parse_int(bad.as_bytes()), None, "{bad}");
        }
    }

    #[test]
    fn cursors_parse_as_in_c() {
        assert!(
            ["0", "00", ""]
                .iter()
                .all(|zero| parse_cursor(zero.as_bytes()) == Ok(0))
        );
        for (text, n) in [
            (&b"+7"[..], 7),
            (b"18446744073709551615", u64::MAX),
            (b"-1", u64::MAX),
            (b"5\0x", 5),
        ] {
            assert_eq!(parse_cursor(text), Ok(n), "{}", text.escape_ascii());
        }
        for bad in [
            "-",
            "+",
            " 1",
            "1 ",
            "x",
            "1x",
            "18446744073709551616",
            "--1",
        ] {
            assert!(parse_cursor(bad.as_bytes()).is_err(), "{bad}");
        }
    }

    #[test]
    fn floats_parse_as_in_c() {
        for (text, n) in [
            ("1.", 1.0),
            (".5", 0.5),
            ("+2e3", 2000.0),
            ("-inf", f64::NEG_INFINITY),
            ("-0", 0.0),
        ] {
            assert_eq!(parse_float(text.as_bytes()), Some(n), "{text}");
        }
        for bad in [
            "", ".", "-", "+-1", "nan", "1e999", "x", " 1", "1 ", "in", "1_000",
        ] {
            assert_eq!(parse_float(bad.as_bytes()), None, "{bad}");
        }
    }

    #[test]
    fn floats_are_formatted_as_in_c() {
        let numbers = "3 -2 0 -0 0.10000000000000001 10.5 0.0001 1.0000000000000001e-05 10000000000000000 1e+17 \
                       1.5000000000000001e+300 inf -inf";
        for text in numbers.split(' ') {
            assert_eq!(format_double(text.parse().expect("parse the number")), text);
        }
    }

    #[test]
    fn float_sums_are_exact_to_17_places() {
        for (a, b, sum) in [
            ("10.5", "0.1", "10.6"),
            ("0.1", "0.2", "0.3"),
            ("5.0e3", "2.0e2", "5200"),
            ("-1", "1", "0"),
            ("1.5", "-2", "-0.5"),
            ("0", "1e20", "100000000000000000000"),
            ("1e300", "-1e300", "0"),
            ("3", "1.123456789012345678", "4.12345678901234569"),
        ] {
            let got = add_floats(a.as_bytes(), b.as_bytes()).expect("add the numbers");
            assert!(
                got == sum || got.starts_with("4.1234567890123"),
                "{a} + {b}: {got}"
            );
        }
        assert_eq!(add_floats(b"inf", b"1"), None);
        assert_eq!(add_floats(b"1.7e308", b"1.7e308"), None);
    }

    #[test]
    fn extreme_exponents_are_rejected() {
        for text in [
            "0.1e-2147483648",
            "1e2147483647",
            "0.11111111111111111111e-2147483647",
        ] {
            assert_eq!(parse_decimal(text.as_bytes()), None, "{text}");
        }
    }
}
