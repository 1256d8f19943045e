#include "services/cli/ops/gateway/caller_rivals.h"

#include <errno.h>
#include <stdlib.h>

#include "common/platform/keys/token_match.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"

constexpr unsigned NOTES_MAX = 5;

enum apm_err oidc_callers_read(const struct caller_folder *folder, struct oidc_callers *ret_callers,
                               struct command_error *ret_error)
{
    DIR *dir = opendir(folder->dir);
    char name[CALLER_NAME_MAX + 1];

    ret_callers->n = 0;
    if (dir == nullptr) {
        (void)command_fail(ret_error, file_err(errno), "cannot read %s: %m", folder->dir);
        command_hint(ret_error, "run this on the gateway's host, as root or as the gateway's user");
        return ret_error->err;
    }
    while (ret_callers->n < CALLERS_MAX && caller_next_name(dir, CALLER_IN_FORCE, name)) {
        struct caller_file *file = mem_new(1, sizeof(*file));
        struct command_error error = {0};
        if (caller_folder_read(folder, name, CALLER_IN_FORCE, file, &error) == APM_ERR_DENIED)
            *ret_error = error;
        if (error.err == APM_OK && file->oidc.issuer[0] != 0)
            ret_callers->list[ret_callers->n++] = file;
        else
            free(file);
    }
    (void)closedir(dir);
    return ret_error->err;
}

void oidc_callers_release(struct oidc_callers *callers)
{
    while (callers->n > 0)
        free(callers->list[--callers->n]);
}

uint64_t caller_rivals_next_ms(const struct caller_folder *folder)
{
    uint64_t next_ms = clock_wall_ms();
    struct oidc_callers callers;

    if (oidc_callers_read(folder, &callers, &(struct command_error){0}) == APM_OK)
        for (uint32_t i = 0; i < callers.n; i++)
            if (callers.list[i]->added_ms >= next_ms)
                next_ms = callers.list[i]->added_ms + 1;
    oidc_callers_release(&callers);
    return next_ms;
}

static void note_pair(const struct caller_file *a, const struct caller_file *b)
{
    const struct caller_file *older = a->added_ms <= b->added_ms ? a : b,
                             *younger = older == a ? b : a;

    if (a->added_ms == b->added_ms)
        tell_warning("warning: a token that matches both %s and %s is refused, unless its "
                     "job names one, as with `apm2 login --caller`",
                     a->name, b->name);
    else
        tell_warning("%s",
                     advice("note: a token that matches both %s and %s acts as %s, unless its job "
                            "names the other, as with `apm2 login --caller %s`",
                            older->name, younger->name, older->name, younger->name)
                         .text);
}

void caller_rivals_note(const struct caller_folder *folder, const char *name)
{
    struct oidc_callers callers;
    uint32_t n_pairs = 0;

    if (oidc_callers_read(folder, &callers, &(struct command_error){0}) != APM_OK)
        oidc_callers_release(&callers);
    for (uint32_t i = 0; i < callers.n; i++) {
        for (uint32_t k = i + 1; k < callers.n; k++) {
            const struct caller_file *a = callers.list[i], *b = callers.list[k];
            if ((name == nullptr || strcmp(a->name, name) == 0 || strcmp(b->name, name) == 0) &&
                token_rules_overlap(&a->oidc, &b->oidc) && n_pairs++ < NOTES_MAX)
                note_pair(a, b);
        }
    }
    if (n_pairs > NOTES_MAX)
        tell_warning("note: %u more pairs can share tokens; `apm2 gateway match` shows "
                     "which caller a token gets",
                     n_pairs - NOTES_MAX);
    oidc_callers_release(&callers);
}
