/*
 * text_file - reads a file that a person saved, in any encoding that common/pure/base/text.h knows.
 *
 * The result is valid UTF-8 without a byte order mark, CRLF or zero bytes. Files with secrets are
 * read through common/platform/keys/private_file.h instead, which leaves no copy on the heap.
 */
#ifndef APM2_TEXT_FILE_H
#define APM2_TEXT_FILE_H

#include "common/platform/os/buf.h"
#include "common/platform/os/explain.h"

/* *ret_text is a new buf for the caller to release. NOT_FOUND, DENIED, IO, TOO_LARGE (the file
 * has more than `max` bytes), or BAD_INPUT (it is not text). The detail begins with the path. */
[[nodiscard]] enum apm_err text_file_read(const char *path, size_t max, struct buf *ret_text,
                                          struct error_detail *ret_detail);

/* The same for standard input. */
[[nodiscard]] enum apm_err text_file_read_stdin(size_t max, struct buf *ret_text,
                                                struct error_detail *ret_detail);

#endif
