/* Questions that anybody may ask. The loop that votes answers them, so each has to be cheap. */
#include "services/consensus/status/queries.h"

#include "common/platform/json/json_read.h"
#include "common/platform/os/clock.h"

/* Only proofs of epochs with many validators are larger. */
#define SMALL_ARGS_BYTES_MAX (8u * KIB)

/* The rest is for the node's own operators. */
static const struct open_query {
    const char *verb;
    enum apm_err (*answer)(void *state, struct span args, struct buf *ret_body);
    bool takes_proofs; /* and answers REJECTED to a forged one */
} open_queries[] = {
    {"account", query_account, false}, {"epochs", query_epochs, true},
    {"invited", query_invited, false}, {"join", query_join, false},
    {"learn", query_learn, true},
};

static const struct open_query *find_open(struct span verb)
{
    for (size_t i = 0; i < N_ELEMENTS(open_queries); i++)
        if (span_eq(verb, span_of(open_queries[i].verb, strlen(open_queries[i].verb))))
            return &open_queries[i];
    return NULL;
}

static enum apm_err admit(struct node *node, const struct open_query *row, struct span args,
                          struct buf *ret_body)
{
    bool is_large = args.size > SMALL_ARGS_BYTES_MAX;

    if (is_large && row->takes_proofs &&
        !bucket_take(&node->large_questions, args.size, clock_mono_us())) {
        admin_error_body(ret_body, "too many large questions arrive", "try again");
        return APM_ERR_BUSY;
    }
    if ((is_large && !row->takes_proofs) || !json_has_few_values(args)) {
        admin_error_body(ret_body, "the arguments are too long, or too many", NULL);
        return APM_ERR_TOO_LARGE;
    }
    return APM_OK;
}

/* A stranger's forgery costs one check: no other proof over its connection is looked at. */
static enum apm_err answer_open(struct node *node, const struct client_ref *client,
                                const struct wire_query *query, struct buf *ret_body)
{
    const struct open_query *row = find_open(query->verb);

    if (row == NULL) {
        admin_error_body(
            ret_body, "this question is answered only on the node's host, or to an actor's key",
            "type it on the node's host, or name an actor's key with --key if it takes one");
        return APM_ERR_DENIED;
    }
    bool may_forge = row->takes_proofs && client->kind == CLIENT_DOOR;
    if (may_forge && client_listener_blamed(node->listener, &client->route))
        return APM_ERR_DENIED;
    enum apm_err err = admit(node, row, query->args, ret_body);
    if (err == APM_OK)
        err = row->answer(node, query->args, ret_body);
    if (err == APM_ERR_REJECTED && may_forge) {
        client_listener_blame(node->listener, &client->route);
        metric_add(node->env->metrics, METRIC_peer_refused_total, LABEL_stranger, 1);
    }
    return err;
}

void clients_on_query(struct node *node, const struct client_ref *client,
                      const struct wire_query *query)
{
    struct buf body;

    buf_init(&body, JSON_BYTES_MAX);
    const char *name = apm_err_name(answer_open(node, client, query, &body));
    struct wire_answer answer = {query->request, span_of(name, strlen(name)), buf_span(&body)};
    clients_send(node, client, act_encode(node, WIRE_answer, &answer));
    buf_release(&body);
}
