/*
 * import_table - makes a shared library call a function of ours in place of one that it imports.
 *
 * It changes the library's global offset table. Unlike a function of the same name, that does not
 * depend on the order in which libraries were loaded, and no other library notices. For 64-bit ELF.
 */
#ifndef APM2_IMPORT_TABLE_H
#define APM2_IMPORT_TABLE_H

#include <stdbool.h>

/* `library` is any address inside it. The replacement must stay loaded for good. One thread at a
 * time. False: the library does not import `name` through its PLT, or cannot be changed. */
bool import_table_replace(const void *library, const char *name, void *replacement);

#endif
