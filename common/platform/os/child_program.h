/*
 * child_program - runs the program that a user has named after "--", or says why it cannot run.
 *
 * Both functions return the exit code that a shell would give: 127 if something was not found, and
 * otherwise 126. They allocate nothing, so a forked child can call them.
 */
#ifndef APM2_CHILD_PROGRAM_H
#define APM2_CHILD_PROGRAM_H

#include "common/platform/os/explain.h"

/* 0: nothing is known that would keep it from starting. */
int child_program_check(const char *name, struct error_detail *ret_detail);

/* As execvp. It returns only after a failure. */
int child_program_exec(char *const *argv, struct error_detail *ret_detail);

#endif
