#include "services/gateway/server/caller_lookup.h"

#include "common/platform/os/clock.h"

struct caller *callers_find_name(const struct callers *callers, const char *name)
{
    for (uint32_t i = 0; i < callers->n; i++)
        if (callers->list[i]->is_usable && strcmp(callers->list[i]->file.name, name) == 0)
            return callers->list[i];
    return nullptr;
}

struct caller *callers_find_credential(const struct callers *callers,
                                       const struct caller_credential *credential)
{
    uint64_t now_ms = clock_wall_ms();

    for (uint32_t i = 0; i < callers->n; i++)
        if (callers->list[i]->is_usable &&
            now_ms < caller_file_accepts_until(&callers->list[i]->file, credential))
            return callers->list[i];
    return nullptr;
}

bool callers_use_certificates(const struct callers *callers)
{
    for (uint32_t i = 0; i < callers->n; i++)
        if (callers->list[i]->is_usable && (callers->list[i]->file.has_certificate ||
                                            callers->list[i]->file.previous.is_certificate))
            return true;
    return false;
}

struct shown {
    const struct client_chain *chain;
    struct client_names *names;
    enum client_name_kind kind; /* only callers with this kind of name are tried */
};

/* Replaces the verdict, unless that says more about the cause. */
static bool accepts(const struct caller_file *file, const struct shown *shown,
                    struct client_verdict *verdict)
{
    const struct client_authorities *both[] = {&file->authorities, &file->previous_authorities};
    const uint64_t now_ms = clock_wall_ms();

    for (size_t i = 0; i < (now_ms < file->previous_until_ms ? 2u : 1u); i++) {
        if (both[i]->n == 0 || both[i]->name.kind != shown->kind ||
            !client_names_have(shown->names, &both[i]->name))
            continue;
        const struct client_verdict own = client_authorities_verify(both[i], shown->chain, now_ms);
        if (own.is_issued || !verdict->is_issued)
            *verdict = own;
        if (own.flaw == nullptr)
            return true;
    }
    return false;
}

/* True: the verdict is final, because a caller has accepted the chain. */
static bool try_callers(const struct callers *callers, const struct shown *shown,
                        struct client_verdict *verdict)
{
    struct client_verdict accepted = *verdict;
    uint32_t n_accepting = 0;

    for (uint32_t i = 0; i < callers->n; i++) {
        if (!callers->list[i]->is_usable || !accepts(&callers->list[i]->file, shown, verdict))
            continue;
        if (n_accepting++ == 1) {
            *verdict =
                (struct client_verdict){.flaw = "it fits several callers, so it selects none"};
            return true;
        }
        accepted = *verdict;
    }
    if (n_accepting == 1)
        *verdict = accepted;
    return n_accepting == 1;
}

struct client_verdict callers_judge_chain(const struct callers *callers,
                                          const struct client_chain *chain)
{
    struct client_verdict verdict = {
        .flaw = "neither its fingerprint nor its common name, URI or DNS name is known"};
    struct shown shown = {chain, client_names_new(chain->list[0]), CLIENT_COMMON_NAME};

    while (shown.kind < CLIENT_NAME_KINDS && !try_callers(callers, &shown, &verdict))
        shown.kind++;
    client_names_free(&shown.names);
    return verdict;
}
