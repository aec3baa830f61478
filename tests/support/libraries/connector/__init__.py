"""Apps and workers that keep their libraries' defaults, behind `sojourn connect`."""
