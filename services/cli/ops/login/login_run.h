/*
 * login_run - hands a login to a command or to a shell.
 */
#ifndef APM2_CLI_LOGIN_RUN_H
#define APM2_CLI_LOGIN_RUN_H

#include <jansson.h>

#include "services/cli/ops/login/login_exchange.h"

/* Reports that the program cannot be run, also in a forked child, and returns the exit code. */
typedef int login_not_run(int exit_code, const char *why);

/* Runs the wish's program, keeps the login up meanwhile, and then ends it. Returns the
 * program's exit code. */
int login_run(struct login_wish *wish, const struct login_folder *folder, const json_t *login,
              login_not_run *not_run);
/* A login unsets it. */
#define OTHER_KEY_VARIABLE "APM2_KEY_PEM"

/* The variables that make a program use the login, as a new object. */
json_t *login_environment(const struct login_folder *folder, const json_t *login);

#endif
