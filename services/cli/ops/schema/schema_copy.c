#include "services/cli/ops/schema/schema_copy.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/cert/cert.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/known_members.h"

/* ---- witnesses ---- */

struct copy {
    const struct schema_source *own;
    struct schema_source *peer;
    uint32_t
        *n_wanting; /* for each of the peer's rows: further witnesses; UINT32_MAX: not wanted */
};

static bool wants_witness(const struct copy *copy)
{
    for (size_t i = 0; i < copy->peer->n; i++)
        if (copy->n_wanting[i] > 0 && copy->n_wanting[i] != UINT32_MAX)
            return true;
    return false;
}

static void hear(struct copy *copy, const char *witness)
{
    const struct target *target = copy->own->target;
    struct command_error ignored = {0};
    struct schema_source theirs;

    if (strcmp(witness, copy->peer->peer) == 0 || strcmp(witness, target->node) == 0)
        return;
    bool is_heard = schema_source_read_registry(target, witness, &theirs, &ignored) == APM_OK &&
                    hash_eq(&theirs.chain, &copy->own->chain);
    for (size_t i = 0; is_heard && i < copy->peer->n; i++)
        if (copy->n_wanting[i] > 0 && copy->n_wanting[i] != UINT32_MAX &&
            schema_source_find(&theirs, &copy->peer->list[i].row) != nullptr)
            copy->n_wanting[i]--;
    schema_source_release(&theirs);
}

/* ---- copying ---- */

static enum apm_err copy_row(const struct copy *copy, const struct schema_row *row,
                             struct command_error *error)
{
    struct definition *definition = nullptr;
    json_t *body = nullptr;

    if (row->is_registered &&
        schema_source_definition(copy->peer, row, &definition, error) != APM_OK)
        return error->err;
    json_t *args = schema_row_json(row, true);
    if (definition != nullptr)
        schema_row_put_definition(args, definition_bytes(definition));
    enum apm_err err = ask_service(
        copy->own->target, &(struct request){"schema-registry", "adopt", args}, &body, error);
    definition_free(definition);
    json_decref(args);
    json_decref(body);
    return err;
}

static enum apm_err copy_confirmed(const struct copy *copy, uint64_t *ret_n_copied,
                                   struct command_error *error)
{
    enum apm_err err = APM_OK;

    for (size_t i = 0; err == APM_OK && i < copy->peer->n; i++) {
        if (copy->n_wanting[i] > 0)
            continue;
        err = copy_row(copy, &copy->peer->list[i].row, error);
        *ret_n_copied += err == APM_OK;
        if (tell_is_watched())
            tell_progress("%llu schemas copied so far", (unsigned long long)*ret_n_copied);
    }
    if (tell_is_watched())
        tell_progress("%s", "");
    return err;
}

enum apm_err schema_copy(const struct cluster *cluster, const struct schema_source *own,
                         struct schema_source *peer, uint64_t *ret_n_copied,
                         struct command_error *ret_error)
{
    struct known_members *known = nullptr;
    enum apm_err err = known_members_read(cluster, &known, ret_error);
    if (err != APM_OK)
        return err;
    const struct membership *members = &known->view.members;
    struct copy copy = {own, peer, mem_new(peer->n + 1, sizeof(uint32_t))};

    for (size_t i = 0; i < peer->n; i++)
        copy.n_wanting[i] = schema_source_find(own, &peer->list[i].row) == nullptr
                                ? faulty_max(members->n)
                                : UINT32_MAX;
    for (uint32_t i = 0; i < members->n && wants_witness(&copy); i++)
        hear(&copy, members->cards[i].id);
    err = copy_confirmed(&copy, ret_n_copied, ret_error);
    free(copy.n_wanting);
    known_members_destroy(&known);
    return err;
}
