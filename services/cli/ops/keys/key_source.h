/*
 * key_source - fetches the text of a key from where the user keeps it: a file, a pipe, the variable
 * APM2_KEY_PEM, or the command line itself for an OpenSSH public key.
 *
 * A command may need a key several times, but a pipe or the variable yields it only once. This
 * module remembers those until the command ends. Only the main thread may use it.
 */
#ifndef APM2_CLI_KEY_SOURCE_H
#define APM2_CLI_KEY_SOURCE_H

#include "common/platform/keys/key_content.h"
#include "services/cli/ops/base/target.h"

#define KEY_SOURCE_VARIABLE "APM2_KEY_PEM"
/* This stands for the variable wherever a key's file can be named. */
#define KEY_SOURCE_VARIABLE_NAME "env:" KEY_SOURCE_VARIABLE

/* Moves the variable out of the environment, before any child process can inherit it. */
void key_source_begin(void);
/* Wipes what was remembered. */
void key_source_end(void);

bool key_source_has_variable(void);
/* That is how a missing secret of a CI job looks. */
bool key_source_has_empty_variable(void);

/* `guard` applies to a regular file that holds a private key. The caller wipes the content. */
[[nodiscard]] enum apm_err key_source_read(const char *name, enum private_file_guard guard,
                                           struct key_content *ret_content,
                                           struct error_detail *ret_detail);

/* What a message calls the source. */
const char *key_source_label(const char *name);

#endif
