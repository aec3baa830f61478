"""Each event is a function of the world. The first line of its docstring names the page of the manual, if it has one."""
