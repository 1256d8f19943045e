/*
 * importer - a shared library whose imports test_import_table.c replaces.
 */
#ifndef APM2_TESTS_IMPORTER_H
#define APM2_TESTS_IMPORTER_H

#pragma GCC visibility push(default)

const void *importer_address(void);
/* Each returns what getppid does. */
int importer_call(void);
int importer_call_pointer(void);

#pragma GCC visibility pop

#endif
