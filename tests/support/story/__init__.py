"""One seeded story in which everything happens to the apps. tests/story describes how to run it.

plan.py         which events happen, and in which order
events/         what the operator does, and what goes wrong
model/          the routes that users take, and what they must see there
allowances.py   where the manual promises less
shop.py         one app with its users; world.py has all of them, and cluster.py the nodes
"""
