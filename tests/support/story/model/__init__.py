"""Each route sends requests, compares the answers with what it remembers, and then remembers what it has seen."""
