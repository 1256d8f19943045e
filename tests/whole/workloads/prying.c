/*
 * In a joint namespace that limits reads by prefix, a rival keeps something below its private
 * prefix, and a member of another company tries every kind of read on it.
 */
#include "common/pure/governance/rules.h"
#include "common/pure/object/object_edit.h"
#include "tests/oracle/draw/draw.h"
#include "tests/oracle/model/reads.h"
#include "tests/whole/workloads/lab.h"
#include "tests/whole/workloads/worker.h"

#define PROMISE "private reads"
/* Only the rival's holders, values and ids have this word. No question has it. */
#define SECRET "covert"
#define SECRET_HEX "636f76657274"
#define READABLE_PREFIX "a"

struct target {
    struct phrase prefix, name;
    struct key owner;
    uint64_t seq; /* no record about the name is older */
};

bool limit_reads(void)
{
    if (history_model()->rules < RULES_PREFIX_READS)
        return false;
    if (!model_limits_reads(history_model(), run.joint_space))
        lab_send_one(run.joint_space, &joint_root_key, EVENT_ReadsChosen,
                     &(union event_payload){.ReadsChosen = {1}});
    return model_limits_reads(history_model(), run.joint_space);
}

/* One transaction writes the private name and a shared one, whose history others may read. */
static void keep_secrets(const struct target *target)
{
    static struct object_edits edits;
    const struct span name = span_of_text(target->name.text), secret = span_of_text(SECRET);
    const struct phrase shared = phrase(READABLE_PREFIX "/%s", unique_name().text);
    const struct span id = text_of(SECRET "-%s", unique_name().text);
    uint8_t bytes[KIB];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    edits.n = 2;
    edits.list[0] = (struct object_edit){OBJECT_PUT, name, .value = secret};
    edits.list[1] = (struct object_edit){OBJECT_PUT, span_of_text(shared.text), .value = name};
    object_edits_write(&edits, &writer);
    struct apm2_bundle *bundles[] = {
        lab_make_bundle(
            run.joint_space, &target->owner, EVENT_ObjectsChanged,
            &(union event_payload){.ObjectsChanged.changes = span_of(bytes, writer.size)}),
        lab_make_bundle(run.joint_space, &target->owner, EVENT_LeaseIssued,
                        &(union event_payload){.LeaseIssued = {name, secret, .ttl_ms = 20000}}),
        lab_make_bundle(run.joint_space, &target->owner, EVENT_CapabilityGranted,
                        &(union event_payload){.CapabilityGranted = {id,
                                                                     target->owner,
                                                                     {1, {span_of_text("lease/*")}},
                                                                     .resource_prefix = name,
                                                                     .ttl_ms = 20000}})};
    lab_send(run.joint_space, bundles, N_ELEMENTS(bundles));
}

static void expect_discreet(const char *what, const char *text)
{
    if (strstr(text, SECRET) != nullptr || strstr(text, SECRET_HEX) != nullptr)
        violation(PROMISE, "%s tells another member's secret: %.600s", what, text);
    trace_count("checked", "answers to a prying member");
}

static void expect_refused(struct worker *worker, const char *what, bool is_ok)
{
    if (worker_note(worker, what, is_ok, "DENIED"))
        violation(PROMISE, "%s succeeds below another member's private prefix", what);
    expect_discreet(what, worker->detail.text);
}

static void ask(struct worker *worker, const char *verb, struct phrase args)
{
    json_t *answer = worker_ask(worker, verb, args.text, "DENIED PRUNED NOT_FOUND");
    char *text = json_dumps(answer, JSON_COMPACT);

    expect_discreet(verb, text != nullptr ? text : worker->detail.text);
    free(text);
    json_decref(answer);
}

static uint64_t draw_seq_of(const struct target *target)
{
    return target->seq + draw(0, (uint32_t)(history.of[run.joint_space].n_records - target->seq));
}

static void pry_by_question(struct worker *worker, const struct target *target)
{
    static const char *const verbs[] = {"leases", "capabilities", "definitions", "key_names"};

    if (one_in(3))
        ask(worker, "event_get", phrase("{'seq':%" PRIu64 "}", draw_seq_of(target)));
    else if (one_in(3))
        ask(worker, "leases", phrase("{'resource':'%s','queue':true}", target->name.text));
    else
        ask(worker, DRAW_FROM(verbs), phrase("{}"));
}

static void pry_by_list(struct worker *worker, const struct target *target)
{
    const struct apm2_selection selections[] = {
        {.name = target->name.text},
        {.prefix = target->prefix.text},
        {.from = READABLE_PREFIX, .to = one_in(2) ? "~~" : nullptr}};
    struct apm2_selection selection = DRAW_FROM(selections);
    struct apm2_objects *objects = nullptr;

    selection.size = sizeof(selection);
    selection.timeout_ms = draw_timeout_ms();
    const bool is_ok = apm2_objects_list(worker->session, &selection, &objects, &worker->detail);
    if (selection.from == nullptr || selection.to != nullptr) {
        expect_refused(worker, "list as a rival", is_ok);
        return;
    }
    /* A list without an end leaves out what the key may not read. */
    if (!worker_note(worker, "list all as a rival", is_ok, "DENIED"))
        return;
    for (size_t i = 0; i < objects->n; i++)
        if (strncmp(objects->list[i]->name, target->prefix.text, strlen(target->prefix.text)) == 0)
            violation(PROMISE, "a rival's list has %s", objects->list[i]->name);
    if (objects->count != objects->n)
        violation(PROMISE, "a rival's list counts objects that it does not show");
    apm2_objects_free(&objects);
}

static void pry_by_proof(struct worker *worker, const struct target *target)
{
    struct apm2_proof_options options = {.size = sizeof(options), .timeout_ms = draw_timeout_ms()};
    char *text = nullptr;

    if (one_in(2)) {
        *(one_in(2) ? &options.object : &options.resource) = target->name.text;
        expect_refused(worker, "prove as a rival",
                       apm2_session_proof(worker->session, &options, &text, &worker->detail));
        return;
    }
    options.seq = draw_seq_of(target);
    options.with_content = true;
    options.flags |= APM2_PROOF_WHOLE_BUNDLE;
    if (worker_note(worker, "prove a record as a rival",
                    apm2_session_proof(worker->session, &options, &text, &worker->detail),
                    "DENIED PRUNED NOT_FOUND"))
        expect_discreet("a proof", text);
    free(text);
}

static void pry_by_watch(struct worker *worker, const struct target *target)
{
    const char *const prefixes[] = {READABLE_PREFIX, READABLE_PREFIX "/", target->prefix.text, ""};
    const struct phrase from = phrase("%" PRIu64, target->seq);
    const struct apm2_watch_options options = {.size = sizeof(options),
                                               .prefix = DRAW_FROM(prefixes),
                                               .from = from.text,
                                               .timeout_ms = draw_timeout_ms()};
    const struct apm2_item *item = nullptr;
    struct apm2_watch *watch = nullptr;
    bool is_ok =
        (one_in(2)   ? apm2_watch_records
         : one_in(2) ? apm2_watch_leases
                     : apm2_watch_objects)(worker->session, &options, &watch, &worker->detail);

    for (uint32_t n = 0; is_ok && n < 20 && (n == 0 || item != nullptr); n++) {
        is_ok = apm2_watch_next(watch, 1000, &item, &worker->detail);
        if (is_ok && item != nullptr)
            expect_discreet("a watch", item->json);
    }
    (void)worker_note(worker, "watch as a rival", is_ok, "DENIED PRUNED");
    apm2_watch_close(&watch);
}

static void pry_by_refusal(struct worker *worker, const struct target *target)
{
    const char *name = target->name.text;

    if (worker_apply(worker, "LeaseIssued",
                     phrase("'resource':'%s','holder':'rival','ttl_ms':1000", name).text,
                     "DENIED REJECTED NO_RIGHT UNKNOWN_ACTOR"))
        violation(PROMISE, "a rival takes the lease on %s", name);
    expect_discreet("a refusal", worker->detail.text);
}

void pry(struct worker *worker, const struct key *rival)
{
    static void (*const ways[])(struct worker *, const struct target *) = {
        pry_by_question, pry_by_question, pry_by_list, pry_by_proof, pry_by_watch, pry_by_refusal};
    struct target target = {.prefix = phrase("%s", private_prefix_of_key(rival)), .owner = *rival};

    /* Nobody turns the limit off again, so no node has both the secret and open reads. */
    if (!limit_reads() || !join_consortium(rival, target.prefix.text))
        return;
    target.name = phrase("%s/%s", target.prefix.text, unique_name().text);
    target.seq = history.of[run.joint_space].n_records;
    keep_secrets(&target);
    for (uint32_t n = run.phase == PHASE_TROUBLE ? 6 : 1; n > 0 && !worker->has_failed; n--)
        DRAW_FROM(ways)(worker, &target);
}
