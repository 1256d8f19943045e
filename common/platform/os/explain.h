/*
 * explain - the sentence that goes with an error on which an operator has to act.
 *
 * An enum apm_err says what kind of failure it was. The text says which file, which field and
 * what to type next. It belongs to the caller and is written only on failure. For start-up
 * and commands, not for hot paths.
 */
#ifndef APM2_EXPLAIN_H
#define APM2_EXPLAIN_H

#include "common/pure/base/err.h"

struct error_detail {
    char text[256];
};

/* Formats into ret_detail (nullptr is fine; cut to fit) and returns err:
 *     return explain(ret_detail, APM_ERR_NOT_FOUND, "%s: no such file", path); */
enum apm_err explain(struct error_detail *ret_detail, enum apm_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The same for a sentence that suggests a command, with a format of common/pure/base/advice.h. */
enum apm_err explain_advice(struct error_detail *ret_detail, enum apm_err err, const char *format,
                            ...) __attribute__((format(printf, 3, 4)));

/* The kind of a failed system call. */
enum apm_err err_of_errno(int error);

#endif
