#include "services/cli/front/move_command.h"

#include <stdio.h>

#include "services/cli/line/say.h"

static_assert(REPEATS_MAX <= MOVE_PREFIXES_MAX);

struct move_request move_options(const struct invocation *invocation, struct option_values *room)
{
    *room = option_values(invocation, OPTION_prefix);
    return (struct move_request){
        .cluster = &invocation->target,
        .callers = invocation->option[OPTION_callers],
        .caller = invocation->args[0],
        .url = invocation->args[1],
        .tls = {invocation->option[OPTION_etcd_cacert], invocation->option[OPTION_etcd_cert],
                invocation->option[OPTION_etcd_key]},
        .prefixes = option_words(room),
        .is_dry = has_option(invocation, OPTION_dry_run),
    };
}

json_t *move_report(const struct invocation *invocation, const struct move *move)
{
    const struct move_snapshot *source = &move->source;
    const bool is_import = move->way->is_import;
    size_t n_shared = 0;

    move_progress_clear();
    for (size_t i = 0; i < source->n_leases; i++)
        n_shared += source->leases[i].is_shared;
    if (say_is_json(invocation))
        return json_pack("{s:b, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "dry_run",
                         move->request.is_dry, "keys", (json_int_t)source->n_keys, "leases",
                         (json_int_t)source->n_leases, "bytes", (json_int_t)source->n_bytes,
                         "etcd_revision",
                         (json_int_t)(is_import ? source : &move->target)->revision, "revision",
                         (json_int_t)(is_import ? &move->target : source)->revision, "kept_keys",
                         (json_int_t)move->n_kept, "shared_leases", (json_int_t)n_shared);
    (void)printf("%s %zu keys (%llu bytes) and %zu leases from %s's revision %llu into %s\n",
                 move->request.is_dry ? "would copy" : "copied", source->n_keys,
                 (unsigned long long)source->n_bytes, source->n_leases,
                 is_import ? "etcd" : move->caller.name, (unsigned long long)source->revision,
                 is_import ? move->caller.name : "etcd");
    if (move->n_kept > 0)
        (void)printf("%zu of the keys are there from an earlier attempt\n", move->n_kept);
    if (n_shared > 0)
        (void)printf(
            "%zu of the leases also hold keys outside the prefixes; those keys stay in %s, "
            "and end when nobody renews the lease there\n",
            n_shared, is_import ? "etcd" : "the caller");
    return nullptr;
}

int move_finish(const struct invocation *invocation, struct move *move, struct command_error *error)
{
    move_close(move, error);
    /* Each cause ends with a hint, which has to name the cluster as the error's own does. */
    for (size_t i = 0; i < json_array_size(error->causes); i++) {
        const char *cause = json_string_value(json_array_get(error->causes, i)),
                   *hint = strstr(cause, MOVE_HINT_LEAD);
        if (hint != nullptr)
            (void)json_array_set_new(error->causes, i,
                                     json_sprintf("%.*s%s", (int)(hint - cause), cause,
                                                  say_next(invocation, hint).text));
    }
    return say_error(invocation, error);
}
