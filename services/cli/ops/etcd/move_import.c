#include "services/cli/ops/etcd/move_import.h"

#include <stdio.h>

#include "common/pure/governance/parameter.h"
#include "services/cli/ops/etcd/caller_read.h"
#include "services/cli/ops/etcd/caller_write.h"
#include "services/cli/ops/etcd/etcd_read.h"
#include "services/cli/ops/etcd/import_check.h"
#include "services/cli/ops/governance/parameter_change.h"

/* A caller without a prefix also sees the objects of all others. */
#define UNLESS_DONE "if an earlier import has finished, nothing is left to do; otherwise "

static void hint_to_empty(const struct move *move, struct command_error *error)
{
    if (move->prefix[0] == 0)
        command_hint(error, UNLESS_DONE "import into a new caller: apm2 gateway add NAME");
    else if (!move->scope.is_whole)
        command_hint(error, UNLESS_DONE
                     "import into a new caller, or delete those keys at the gateway with etcdctl");
    else
        command_hint(error,
                     UNLESS_DONE
                     "import into a new caller, or empty this one: apm2 object delete --namespace "
                     "%s --prefix %s",
                     move->caller.space, move->prefix);
}

static const struct move_way way = {.is_import = true,
                                    .is_source_unchanged = etcd_read_is_unchanged,
                                    .read_source = etcd_read,
                                    .read_target = caller_read,
                                    .write = caller_write,
                                    .between = caller_write_keep_leases,
                                    .hint_to_empty = hint_to_empty};

/* ---- revisions ---- */

struct import_raise import_raise_for(const struct import *import, uint64_t n_ahead)
{
    const unsigned long long revision = import->move.source.revision + n_ahead;
    struct import_raise raise = {PARAMETER_RAISE_REVISIONS};

    if (revision <= PARAMETER_REVISIONS_MAX)
        (void)snprintf(raise.text, sizeof(raise.text), PARAMETER_REVISIONS_PREFIX "%llu", revision);
    return raise;
}

/* Beside the prefixes, other programs go on writing while T0's holders approve. */
static uint64_t ahead_of_proposal(const struct import *import)
{
    return import->move.scope.is_whole ? 0 : MOVE_REVISIONS_AHEAD;
}

/* Whether it has worked shows in the revision. */
static void propose_raise(const struct import *import)
{

    struct command_error error = {0};

    move_progress_clear();
    if (parameter_change_propose(import->move.request.cluster, import->terms,
                                 import_raise_for(import, ahead_of_proposal(import)).text,
                                 &error) != APM_OK)
        tell_warning("%s", error.message);
}

/* A raise shows only in the next block, which an empty transaction brings about. */
static enum apm_err raise_revisions(struct import *import, struct command_error *error)
{
    const bool proposes = import->terms != nullptr;
    const struct apm2_transaction nothing = {.size = sizeof(nothing)};
    struct apm2_error_detail why;

    if (proposes)
        propose_raise(import);
    if (!apm2_objects_change(import->move.reading->library, &nothing, &import->move.target.revision,
                             &why))
        return command_fail_detail(error, &why);
    if (import->move.target.revision >= import->move.source.revision)
        return APM_OK;
    (void)command_fail(
        error, APM_ERR_REJECTED,
        "etcd is at revision %llu and this cluster at %llu; clients fail when revisions go back",
        (unsigned long long)import->move.source.revision,
        (unsigned long long)import->move.target.revision);
    if (proposes)
        command_hint(error,
                     "have enough T0 keys approve %s, as told above; then import again without "
                     "--approve-with",
                     import_raise_for(import, ahead_of_proposal(import)).text);
    else
        command_hint(error,
                     "add --approve-with and the T0 keys, or have T0 approve `apm2 governance "
                     "set-parameter %s` first",
                     import_raise_for(import, MOVE_REVISIONS_AHEAD).text);
    return error->err;
}

/* ---- the import ---- */

static enum apm_err copy(struct import *import, struct command_error *error)
{
    struct move *move = &import->move;

    if (import->needs_raise && raise_revisions(import, error) != APM_OK)
        return error->err;
    if (caller_write_leases(move, error) != APM_OK || move_copy(move, error) != APM_OK ||
        caller_write_finish(move, error) != APM_OK)
        move_hint_to_continue(error);
    return error->err;
}

enum apm_err move_import(struct import *import, struct command_error *ret_error)
{
    struct move *move = &import->move;

    move->way = &way;
    if (move_survey(move, ret_error) != APM_OK ||
        import_check(move, &import->room, ret_error) != APM_OK)
        return ret_error->err;
    import->needs_raise = move->target.revision < move->source.revision;
    return move->obstacles.err != APM_OK || move->request.is_dry ? APM_OK : copy(import, ret_error);
}
