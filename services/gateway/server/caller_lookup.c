#include "services/gateway/server/caller_lookup.h"

#include "common/platform/os/clock.h"

struct caller *callers_find_name(const struct callers *callers, const char *name)
{
    for (uint32_t i = 0; i < callers->n; i++)
        if (callers->list[i]->is_usable && strcmp(callers->list[i]->file.name, name) == 0)
            return callers->list[i];
    return NULL;
}

struct caller *callers_find_credential(const struct callers *callers,
                                       const struct caller_credential *credential)
{
    uint64_t now_ms = clock_wall_ms();

    for (uint32_t i = 0; i < callers->n; i++)
        if (callers->list[i]->is_usable &&
            now_ms < caller_file_accepts_until(&callers->list[i]->file, credential))
            return callers->list[i];
    return NULL;
}

bool callers_use_certificates(const struct callers *callers)
{
    for (uint32_t i = 0; i < callers->n; i++)
        if (callers->list[i]->is_usable && (callers->list[i]->file.has_certificate ||
                                            callers->list[i]->file.previous.is_certificate))
            return true;
    return false;
}

/* Replaces the verdict, unless that says more about the cause. */
static bool accepts(const struct caller_file *file, const char *name,
                    const struct client_chain *chain, struct client_verdict *verdict)
{
    const struct client_authorities *both[] = {&file->authorities, &file->previous_authorities};
    const uint64_t now_ms = clock_wall_ms();

    for (size_t i = 0; i < (now_ms < file->previous_until_ms ? 2u : 1u); i++) {
        if (both[i]->n == 0 || strcmp(both[i]->name, name) != 0)
            continue;
        const struct client_verdict own = client_authorities_verify(both[i], chain, now_ms);
        if (own.is_issued || !verdict->is_issued)
            *verdict = own;
        if (own.flaw == NULL)
            return true;
    }
    return false;
}

struct client_verdict callers_judge_chain(const struct callers *callers,
                                          const struct client_chain *chain)
{
    struct client_verdict last = {.flaw = "neither its fingerprint nor its common name is known"};
    struct client_verdict accepted = last;
    char name[CLIENT_NAME_BYTES];

    if (chain->n == 0 || !client_name_of(chain->list[0], name))
        return last;
    for (uint32_t i = 0; i < callers->n; i++) {
        if (!callers->list[i]->is_usable || !accepts(&callers->list[i]->file, name, chain, &last))
            continue;
        if (accepted.flaw == NULL)
            return (struct client_verdict){.flaw = "it fits several callers, so it selects none"};
        accepted = last;
    }
    return accepted.flaw == NULL ? accepted : last;
}
