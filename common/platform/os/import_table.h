/*
 * import_table - makes a shared library call a function of ours in place of one that it imports.
 *
 * It changes the library's global offset table. Unlike a function of the same name, that does not
 * depend on the order in which libraries were loaded, and no other library notices. For 64-bit ELF.
 */
#ifndef APM2_IMPORT_TABLE_H
#define APM2_IMPORT_TABLE_H

/* `library` is always any address inside it. */

/* As in "libzmq.so.5". Empty for a program, and for a library without such a name. */
const char *import_table_soname(const void *library);

enum import_result {
    IMPORT_REPLACED,
    IMPORT_MISSING,   /* the library imports nothing of this name */
    IMPORT_PROTECTED, /* the system does not allow the table to be changed */
};

/* Changes every entry for `name`. The replacement must stay loaded for good. One thread at a
 * time. */
enum import_result import_table_replace(const void *library, const char *name, void *replacement);

#endif
