/*
 * text_file - reads a file that a person saved as UTF-8, with or without a byte order mark.
 *
 * Files with secrets are read through common/platform/keys/private_file.h instead, which leaves no
 * copy on the heap.
 */
#ifndef APM2_TEXT_FILE_H
#define APM2_TEXT_FILE_H

#include "common/platform/os/buf.h"
#include "common/platform/os/explain.h"

enum {
    TEXT_FILE_DASH = 1, /* the path "-" means standard input */
    TEXT_FILE_UNCHECKED =
        2, /* the parser checks the encoding, as libyaml does, which knows UTF-16 */
};

/* *ret_text is a new buf for the caller to release, without the mark. NOT_FOUND, DENIED, IO,
 * TOO_LARGE (the file has more than `max` bytes), or BAD_INPUT (it is not UTF-8, or has a zero
 * byte). The detail begins with the path. */
[[nodiscard]] enum apm_err text_file_read(const char *path, size_t max, unsigned options,
                                          struct buf *ret_text, struct error_detail *ret_detail);

/* What a message calls a file that was read with TEXT_FILE_DASH. */
const char *text_file_name(const char *path);

#endif
