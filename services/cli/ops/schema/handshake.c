#include "services/cli/ops/schema/handshake.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/ask_diff.h"
#include "services/cli/ops/cluster/peer_name.h"
#include "services/cli/ops/schema/schema_copy.h"

/* A registry whose table was dropped ends, and comes back once the table is there again. */
constexpr unsigned RENEW_MS = 25000;
constexpr unsigned PAUSE_MS = 500;

constexpr int EXIT_DAMAGED = 1;
constexpr int EXIT_DIVERGENT = 4;
constexpr int EXIT_INCOMPATIBLE = 5;
constexpr int EXIT_UNCERTIFIED = 6;
constexpr int EXIT_PEER_DAMAGED = 7;

__attribute__((format(printf, 4, 5))) static void
conclude(struct handshake *handshake, const char *word, int code, const char *format, ...)
{
    va_list args;

    handshake->word = word;
    handshake->code = code;
    va_start(args, format);
    (void)vsnprintf(handshake->text, sizeof(handshake->text), format, args);
    va_end(args);
}

static void conclude_agreement(struct handshake *handshake, const char *word)
{
    conclude(handshake, word, 0, "%s: %s has the same genesis and ledgers, and %s", word,
             handshake->peer,
             strcmp(word, "identical") == 0
                 ? "the same schemas in force"
                 : "the same schemas in force up to the height that both nodes have");
}

/* ---- this node's table ---- */

static enum apm_err renew(struct handshake *handshake, struct command_error *error)
{
    const struct request request = {"schema-registry", "renew", nullptr};
    uint64_t deadline_ms = clock_mono_ms() + RENEW_MS;
    json_t *body = nullptr;
    enum apm_err err;

    while ((err = ask_service(&handshake->target, &request, &body, error)) != APM_OK) {
        bool may_pass =
            err == APM_ERR_BUSY || err == APM_ERR_UNREACHABLE || err == APM_ERR_TIMED_OUT;
        if (!may_pass || clock_mono_ms() > deadline_ms)
            return err;
        clock_sleep_ms(PAUSE_MS);
    }
    *error = (struct command_error){0};
    handshake->n_in_force = json_u64(body, "in_force");
    handshake->n_stored = json_u64(body, "stored");
    handshake->n_new = json_u64(body, "new");
    json_decref(body);
    return APM_OK;
}

/* ---- the ledgers ---- */

static void judge_difference(struct handshake *handshake, const json_t *diff, const char *space)
{
    bool is_certified = json_flag(json_object_get(diff, "own"), "is_proven") ||
                        json_flag(json_object_get(diff, "peer"), "is_proven");
    const char *word = is_certified ? "divergent" : "uncertified";

    conclude(handshake, word, is_certified ? EXIT_DIVERGENT : EXIT_UNCERTIFIED,
             "%s: the ledger of %s differs in %s, and with it perhaps the schemas in force", word,
             handshake->peer, space);
    advice_write(handshake->next, sizeof(handshake->next),
                 "apm2 ledger diff --peer %s --namespace %s", handshake->peer, space);
}

static void judge_ledger(struct handshake *handshake, const json_t *diff, const char *space)
{
    const char *result = json_text(diff, "result"), *peer = handshake->peer;

    if (strcmp(result, "unreachable") == 0) {
        /* A node that is behind is silent about the namespaces that it does not know yet. */
        if (strcmp(handshake->word, "behind") != 0)
            conclude(handshake, "unreachable", apm_err_exit(APM_ERR_UNREACHABLE),
                     "%s is unreachable: %s", peer, json_text(diff, "why"));
    } else if (strcmp(result, "incompatible") == 0) {
        conclude(handshake, "incompatible", EXIT_INCOMPATIBLE,
                 "incompatible: the genesis file of %s is that of another cluster, with other "
                 "schemas",
                 peer);
    } else if (strcmp(result, "damaged") == 0) {
        conclude(handshake, "damaged", EXIT_DAMAGED,
                 "damaged: the ledger of %s agrees, but %s lacks blocks that say so", peer,
                 handshake->node);
        (void)snprintf(handshake->next, sizeof(handshake->next), "apm2 ledger verify-chain");
    } else if (strcmp(result, "different") == 0) {
        judge_difference(handshake, diff, space);
    } else if (strcmp(result, "equal") != 0) {
        conclude_agreement(handshake, strcmp(result, "behind") == 0 ? "behind" : "ahead");
    }
}

static enum apm_err compare_ledger(struct handshake *handshake, const char *space,
                                   struct command_error *error)
{
    json_t *diff = nullptr;
    enum apm_err err = ask_diff(&handshake->target, handshake->peer, space, &diff, error);

    if (err == APM_OK)
        judge_ledger(handshake, diff, space);
    json_decref(diff);
    return err;
}

static enum apm_err compare_ledgers(struct handshake *handshake, struct command_error *error)
{
    const struct request request = {"anti-entropy", "namespaces", nullptr};
    json_t *body = nullptr;
    enum apm_err err = compare_ledger(handshake, NAMESPACE_KERNEL, error);

    if (err == APM_OK && handshake->code == 0)
        err = ask_service(&handshake->target, &request, &body, error);
    const json_t *spaces = json_object_get(body, "namespaces");
    for (size_t i = 0; err == APM_OK && handshake->code == 0 && i < json_array_size(spaces); i++) {
        const char *space = json_string_value(json_array_get(spaces, i));
        if (space != nullptr && strcmp(space, NAMESPACE_KERNEL) != 0)
            err = compare_ledger(handshake, space, error);
    }
    json_decref(body);
    return err;
}

/* ---- the registries ---- */

/* False: the verdict says why the two cannot be compared. */
static bool are_comparable(struct handshake *handshake, const struct schema_source *own,
                           const struct schema_source *theirs)
{
    const char *peer = handshake->peer;

    if (theirs->n == 0)
        conclude(handshake, "peer_empty", EXIT_PEER_DAMAGED,
                 "peer_empty: %s has no schemas in force; check its genesis file, and name another "
                 "peer here",
                 peer);
    else if (!hash_eq(&own->chain, &theirs->chain))
        conclude(handshake, "incompatible", EXIT_INCOMPATIBLE,
                 "incompatible: the registries of %s and %s were started with different genesis "
                 "files",
                 handshake->node, peer);
    return handshake->code == 0;
}

static const struct schema_row *first_missing(const struct schema_source *from,
                                              const struct schema_source *in)
{
    for (size_t i = 0; i < from->n; i++)
        if (schema_source_find(in, &from->list[i].row) == nullptr)
            return &from->list[i].row;
    return nullptr;
}

static const struct schema_row *first_contradicted(const struct schema_source *theirs,
                                                   const struct schema_source *own)
{
    for (size_t i = 0; i < theirs->n; i++) {
        const struct schema_row *row = &theirs->list[i].row;
        if (schema_source_find(own, row) == nullptr &&
            schema_source_in_place_of(own, row) != nullptr)
            return row;
    }
    return nullptr;
}

static void judge_registries(struct handshake *handshake, const struct schema_source *own,
                             const struct schema_source *theirs)
{
    const struct schema_row *contradicted = first_contradicted(theirs, own);
    const struct schema_row *missing = first_missing(theirs, own);
    const char *peer = handshake->peer;

    if (contradicted != nullptr)
        conclude(handshake, "divergent", EXIT_DIVERGENT,
                 "divergent: %s has another version %llu of %s in %s", peer,
                 (unsigned long long)contradicted->version, contradicted->type,
                 contradicted->space);
    else if (missing != nullptr)
        conclude(handshake, "uncertified", EXIT_UNCERTIFIED,
                 "uncertified: %s lists version %llu of %s in %s, which is not copied because too "
                 "few other validators confirm it",
                 peer, (unsigned long long)missing->version, missing->type, missing->space);
    else if (theirs->n_stored == 0 || theirs->has_loss)
        conclude(handshake, "peer_empty", EXIT_PEER_DAMAGED,
                 "peer_empty: %s stores %llu of its %zu schemas; run this command there, too", peer,
                 (unsigned long long)theirs->n_stored, theirs->n);
    else if (first_missing(own, theirs) != nullptr)
        conclude_agreement(handshake, "behind");
}

static enum apm_err copy_missing(struct handshake *handshake, struct schema_source *own,
                                 struct schema_source *theirs, struct command_error *error)
{
    if (first_missing(theirs, own) == nullptr || first_contradicted(theirs, own) != nullptr)
        return APM_OK;
    enum apm_err err = schema_copy(&handshake->cluster, own, theirs, &handshake->n_copied, error);
    const uint64_t n_new = handshake->n_new;

    if (err == APM_OK)
        err = renew(handshake, error);
    handshake->n_new = n_new; /* copies are counted apart */
    schema_source_release(own);
    return err == APM_OK ? schema_source_read_registry(&handshake->target, nullptr, own, error)
                         : err;
}

/* The ledgers agree, and they decide which schemas are in force, so this is no failure. */
static void conclude_unchecked(struct handshake *handshake, const char *why)
{
    const char *word = strcmp(handshake->word, "identical") == 0 ? "unchecked" : handshake->word;

    conclude(handshake, word, 0,
             "%s: the genesis and ledgers of %s agree, but no schemas were compared or copied, "
             "because its registry does not answer (%.200s); name another peer for that",
             word, handshake->peer, why);
}

/* The peer is asked first, so that this node has had time to learn what the peer lists. */
static enum apm_err compare_registries(struct handshake *handshake, struct command_error *error)
{

    struct schema_source own = {.n = 0}, theirs;
    enum apm_err err =
        schema_source_read_registry(&handshake->target, handshake->peer, &theirs, error);

    if (err == APM_ERR_UNREACHABLE) {
        conclude_unchecked(handshake, error->message);
        schema_source_release(&theirs);
        return APM_OK;
    }
    if (err == APM_OK)
        err = schema_source_read_registry(&handshake->target, nullptr, &own, error);
    if (err == APM_OK && are_comparable(handshake, &own, &theirs))
        err = copy_missing(handshake, &own, &theirs, error);
    if (err == APM_OK && handshake->code == 0)
        judge_registries(handshake, &own, &theirs);
    schema_source_release(&own);
    schema_source_release(&theirs);
    return err;
}

/* ---- all of it ---- */

static enum apm_err compare(struct handshake *handshake, struct command_error *error)
{
    if (handshake->n_in_force == 0) {
        conclude(
            handshake, "empty", EXIT_DAMAGED,
            "empty: %s has no schemas in force, because the genesis file of its registry binds "
            "none; put this cluster's genesis file in its place, and restart the node",
            handshake->node);
        (void)snprintf(handshake->next, sizeof(handshake->next), "apm2 config show");
        return APM_OK;
    }
    conclude_agreement(handshake, "identical");
    enum apm_err err = compare_ledgers(handshake, error);
    if (err != APM_OK || handshake->code != 0)
        return err;
    return compare_registries(handshake, error);
}

enum apm_err handshake_run(const struct target *target, const char *peer,
                           struct handshake *ret_handshake, struct command_error *ret_error)
{
    *ret_handshake = (struct handshake){.target = *target};
    if (peer_name_choose(&ret_handshake->target, peer, &ret_handshake->cluster, ret_handshake->peer,
                         ret_error) != APM_OK)
        return ret_error->err;
    ret_handshake->node = ret_handshake->target.node;
    const enum apm_err err = renew(ret_handshake, ret_error);
    return err == APM_OK ? compare(ret_handshake, ret_error) : err;
}
