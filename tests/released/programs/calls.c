/*
 * A user's program that calls what release 0.2.0 has added to apm2.h, and all of apm2_objects.h.
 *
 *   calls GENESIS KEY RUN_DIR RESOURCE
 *
 * The arguments are those of client.c. The type shop.order is registered for orders/. Each fixture
 * has its own copy of this file: an edit here reaches only the next release.
 */
#include <apm2_objects.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 60000

#define EXPECT(condition) expect(condition, #condition, __LINE__, NULL)
#define CALL(call) expect(call, #call, __LINE__, &self->detail)

struct program {
    const char *resource;
    struct apm2_error_detail detail;
    struct apm2_cluster *cluster;
    struct apm2_session *session;
    struct apm2_call *call;
};

static void expect(bool is_true, const char *text, int line, const struct apm2_error_detail *detail)
{
    if (is_true)
        return;
    (void)fprintf(stderr, "line %d: %s\n", line, text);
    if (detail != NULL)
        (void)fprintf(stderr, "%s: %s\n", detail->error, detail->text);
    exit(1);
}

static void succeed(struct program *self, struct apm2_call *call)
{
    EXPECT(apm2_call_wait(call, TIMEOUT_MS) && apm2_call_is_done(call));
    CALL(apm2_call_result(call, &self->detail));
}

/* Closes the program's call once it has succeeded with JSON that has this text. */
static void finish(struct program *self, const char *text)
{
    succeed(self, self->call);
    EXPECT(text == NULL || strstr(apm2_call_json(self->call), text) != NULL);
    apm2_call_close(&self->call);
}

static const struct apm2_item *next_item(struct program *self, struct apm2_watch *watch,
                                         enum apm2_item_kind kind)
{
    const struct apm2_item *item = NULL;

    CALL(apm2_watch_next(watch, TIMEOUT_MS, &item, &self->detail));
    EXPECT(item != NULL && item->kind == kind);
    return item;
}

/* ---- leases ---- */

static struct apm2_call *ask_for_lease(struct program *self, const char *holder)
{
    const struct apm2_lease_options options = {.size = sizeof(options),
                                               .resource = self->resource,
                                               .holder = holder,
                                               .ttl_ms = 600000,
                                               .wait_ms = APM2_FOREVER};
    struct apm2_call *call = NULL;

    CALL(apm2_call_take(self->session, &options, &call, &self->detail));
    return call;
}

static struct apm2_held *take_in_event_loop(struct program *self)
{
    struct pollfd ready = {.fd = apm2_session_fd(self->session), .events = POLLIN};

    self->call = ask_for_lease(self, "c-first");
    apm2_call_set_context(self->call, self);
    EXPECT(poll(&ready, 1, TIMEOUT_MS) == 1 && apm2_session_next(self->session) == self->call);
    EXPECT(apm2_call_context(self->call) == self);
    succeed(self, self->call);
    struct apm2_held *held = apm2_call_held(self->call);
    apm2_call_close(&self->call);
    EXPECT(held != NULL && strcmp(apm2_held_resource(held), self->resource) == 0);
    return held;
}

static void read_lease(struct program *self, struct apm2_held *held)
{
    const struct apm2_question question = {"leases", NULL, TIMEOUT_MS};
    const struct apm2_place place = {NULL, apm2_held_token(held), TIMEOUT_MS};

    CALL(apm2_call_check(held, TIMEOUT_MS, &self->call, &self->detail));
    finish(self, NULL);
    CALL(apm2_call_ask(self->session, &question, &self->call, &self->detail));
    finish(self, self->resource);
    CALL(apm2_call_record(self->session, &place, &self->call, &self->detail));
    finish(self, self->resource);
}

static void prove_lease(struct program *self)
{
    const struct apm2_proof_options options = {.size = sizeof(options),
                                               .resource = self->resource,
                                               .nonce = "n",
                                               .timeout_ms = TIMEOUT_MS};
    char *text = NULL, *report = NULL;

    CALL(apm2_call_proof(self->session, &options, &self->call, &self->detail));
    finish(self, "c-first");
    CALL(apm2_session_proof(self->session, &options, &text, &self->detail));
    struct apm2_proof_check check = {sizeof(check), text, strlen(text), "n", 1};
    CALL(apm2_proof_verify(self->cluster, &check, &report, &self->detail));
    EXPECT(strstr(report, "c-first") != NULL);
    check.nonce = "other";
    EXPECT(!apm2_proof_verify(self->cluster, &check, NULL, &self->detail));
    CALL(strcmp(self->detail.error, "WRONG_NONCE") == 0);
    free(report);
    free(text);
}

/* Releases the lease while another holder waits for it and a watch follows it. */
static void hand_over(struct program *self, struct apm2_held *held)
{
    struct apm2_watch_options options = {.size = sizeof(options), .resource = self->resource};
    struct apm2_watch *watch = NULL;
    struct apm2_call *loss = NULL;
    uint64_t token = apm2_held_token(held);

    CALL(apm2_watch_leases(self->session, &options, &watch, &self->detail));
    CALL(apm2_call_watch(watch, &self->call, &self->detail));
    finish(self, NULL);
    EXPECT(next_item(self, watch, APM2_ITEM_HELD)->token == token);
    CALL(apm2_call_loss(held, &loss, &self->detail));
    struct apm2_call *waiter = ask_for_lease(self, "c-second");
    CALL(apm2_call_release(&held, 0, &self->call, &self->detail));
    finish(self, NULL);
    succeed(self, loss);
    succeed(self, waiter);
    next_item(self, watch, APM2_ITEM_RELEASED);
    const struct apm2_item *item = next_item(self, watch, APM2_ITEM_GRANTED);
    EXPECT(strcmp(item->holder, "c-second") == 0 && item->token > token);
    EXPECT(strlen(apm2_watch_cursor(watch)) > 0 && apm2_watch_silence_ms(watch) < TIMEOUT_MS);
    apm2_call_close(&waiter);
    apm2_call_close(&loss);
    apm2_watch_close(&watch);

    options.from = "oldest";
    CALL(apm2_watch_records(self->session, &options, &watch, &self->detail));
    EXPECT(strstr(next_item(self, watch, APM2_ITEM_RECORD)->json, "c-first") != NULL);
    apm2_watch_close(&watch);
}

/* ---- objects ---- */

static void read_object(struct program *self, uint64_t revision)
{
    const struct apm2_selection selection = {.size = sizeof(selection), .name = self->resource};
    struct apm2_objects *objects = NULL;
    struct apm2_object *object = NULL;

    CALL(apm2_object_get(self->session, self->resource, &object, &self->detail));
    EXPECT(object != NULL && object->revision == revision && object->n_changes == 3);
    EXPECT(strcmp(object->value, "two") == 0 && strcmp(object->lease, self->resource) == 0);
    char *json = apm2_object_json(object);
    EXPECT(strstr(json, "\"two\"") != NULL);
    free(json);
    free(object);
    CALL(apm2_objects_list(self->session, &selection, &objects, &self->detail));
    EXPECT(objects->n == 1 && objects->count == 1 && objects->revision >= revision);
    apm2_objects_free(&objects);
    CALL(apm2_call_list(self->session, &selection, &self->call, &self->detail));
    succeed(self, self->call);
    EXPECT(apm2_call_objects(self->call)->list[0]->revision == revision);
    apm2_call_close(&self->call);
}

static void use_objects(struct program *self, const struct apm2_held *held)
{
    const struct apm2_watch_options options = {.size = sizeof(options), .resource = self->resource};
    struct apm2_change change = {.name = self->resource, .value = "one", .value_size = 3};
    struct apm2_expectation expected = {self->resource, 0};
    const struct apm2_transaction transaction = {.size = sizeof(transaction),
                                                 .expectations = &expected,
                                                 .n_expectations = 1,
                                                 .changes = &change,
                                                 .n_changes = 1};
    struct apm2_watch *watch = NULL;

    CALL(apm2_watch_objects(self->session, &options, &watch, &self->detail));
    next_item(self, watch, APM2_ITEM_FREE);
    CALL(apm2_object_put(self->session, &change, 0, &expected.revision, &self->detail));
    EXPECT(next_item(self, watch, APM2_ITEM_PUT)->object->revision == expected.revision);
    EXPECT(apm2_watch_revision(watch) > 0 && apm2_watch_oldest_revision(watch) == 0);
    apm2_watch_close(&watch);
    EXPECT(!apm2_object_delete(self->session, self->resource, 0, &self->detail));
    CALL(strcmp(self->detail.error, "REVISION_MISMATCH") == 0);

    CALL(apm2_objects_change(self->session, &transaction, &expected.revision, &self->detail));
    change.value = "two";
    change.lease = apm2_held_resource(held);
    change.lease_id = apm2_held_id(held);
    CALL(apm2_call_change(self->session, &transaction, &self->call, &self->detail));
    succeed(self, self->call);
    uint64_t revision = apm2_call_revision(self->call);
    apm2_call_close(&self->call);
    read_object(self, revision);
}

/* ---- types ---- */

static void encode_step(struct program *self, const char *json)
{
    struct apm2_event *event = NULL;
    char *answer = NULL, *args = apm2_event_needs_type(self->cluster, json, strlen(json));
    const struct apm2_question question = {"definitions", args, TIMEOUT_MS};

    EXPECT(args != NULL);
    CALL(apm2_session_ask(self->session, &question, &answer, &self->detail));
    CALL(apm2_cluster_learn_type(self->cluster, "kernel", answer, &self->detail));
    CALL(apm2_event_new(self->cluster, json, strlen(json), &event, &self->detail));
    apm2_event_free(&event);
    free(answer);
    free(args);
}

static void take_steps(struct program *self)
{
    char name[128], json[256];
    struct apm2_step step = {
        .size = sizeof(step), .event = "shop.Placed", .name = name, .payload = "{\"cents\": 1}"};
    const struct apm2_event_options paid = {sizeof(paid), json, TIMEOUT_MS, self->resource};
    uint64_t revision = 0;

    (void)snprintf(name, sizeof(name), "orders/%.100s", self->resource);
    (void)snprintf(json, sizeof(json),
                   "{\"type\":\"shop.Paid\",\"payload\":{\"resource\":\"%s\",\"data\":{}}}", name);
    CALL(apm2_object_step(self->session, &step, &revision, &self->detail));
    encode_step(self, json);
    for (int repeat = 0; repeat < 2; repeat++) {
        CALL(apm2_call_event(self->session, &paid, &self->call, &self->detail));
        finish(self, NULL);
    }
    CALL(apm2_call_apply(self->session, json, TIMEOUT_MS, &self->call, &self->detail));
    EXPECT(apm2_call_wait(self->call, TIMEOUT_MS) && !apm2_call_result(self->call, &self->detail));
    CALL(strcmp(self->detail.error, "STEP_WRONG_STATE") == 0);
    apm2_call_close(&self->call);

    (void)snprintf(name, sizeof(name), "orders/%.100s/2", self->resource);
    CALL(apm2_call_step(self->session, &step, &self->call, &self->detail));
    succeed(self, self->call);
    EXPECT(apm2_call_revision(self->call) > revision);
    apm2_call_close(&self->call);
}

int main(int argc, char **argv)
{
    if (argc != 5)
        return 64;
    struct program program = {.resource = argv[4]}, *self = &program;
    uint64_t ms = 0;

    CALL(apm2_duration_read("1m30s", &ms, &self->detail) && ms == 90000);
    CALL(apm2_cluster_open(argv[1], &self->cluster, &self->detail));
    CALL(apm2_session_open(argv[1], argv[2], &self->session, &self->detail));
    CALL(apm2_session_set_namespace(self->session, "kernel", &self->detail));
    apm2_session_set_reads(self->session, APM2_READS_CONFIRMED);
    struct apm2_held *held = take_in_event_loop(self);
    CALL(apm2_session_is_in_touch(self->session, &self->detail));
    read_lease(self, held);
    prove_lease(self);
    use_objects(self, held);
    hand_over(self, held);
    take_steps(self);
    apm2_session_close(&self->session);
    apm2_cluster_close(&self->cluster);
    return 0;
}
