"""The objects of leases that last even if the program drops them; see Held.keep.

This module defines no class or function, which could keep its variables alive. So the interpreter
frees them at its exit, after the `atexit` functions, and that releases the leases.
"""

# By Link, and then by Held. The interpreter may set it to None at its exit.
owners: dict[object, dict[object, object]] | None = {}
