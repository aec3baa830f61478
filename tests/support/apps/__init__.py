"""The apps that the tests share, and the code that installs, starts and visits them. README.md has their pages."""
