/*
 * A user's program that reports and reads observations.
 *
 *     reports GENESIS KEY.pem RUN-DIR ID
 *
 * Each fixture has its own copy of this file: an edit here reaches only the next release.
 */
#include <apm2_observe.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXPECT(condition) expect(condition, __LINE__)

static struct apm2_error_detail why;

static void expect(bool condition, int line)
{
    if (condition)
        return;
    (void)fprintf(stderr, "line %d; last error %s: %s\n", line, why.error, why.text);
    _Exit(1);
}

int main(int argc, char **argv)
{
    struct apm2_session *session = NULL;
    char *json = NULL;
    void *file = NULL;
    size_t size = 0;

    EXPECT(argc == 5 && apm2_session_open(argv[1], argv[2], &session, &why));
    const struct apm2_observation items[] = {
        {.op = APM2_OBSERVE_ADD, .id = argv[4], .kind = "counter:rows", .amount = 42},
        {.op = APM2_OBSERVE_PUT, .id = argv[4], .kind = "Log", .file = "text", .file_size = 4}};
    const struct apm2_report report = {
        .size = sizeof(report), .items = items, .n_items = 2, .copies = 4};
    const struct apm2_observe_query query = {.size = sizeof(query), .id = argv[4]};
    EXPECT(apm2_observe_report(session, &report, NULL, &why));
    EXPECT(apm2_observe_get(session, argv[4], "counter:rows", &json, &why));
    EXPECT(strstr(json, "\"value\":42") != NULL);
    EXPECT(apm2_observe_file(session, &query, &file, &size, &why));
    EXPECT(size == 4 && memcmp(file, "text", size) == 0);
    EXPECT(apm2_observe_put(session, argv[4], "Progress", "0.5", &why) > 0);
    EXPECT(apm2_observe_subtract(session, argv[4], "counter:rows", 2, &why) > 0);
    const struct apm2_cleanup cleanup = {.size = sizeof(cleanup), .prefix = argv[4], .kind = "Log"};
    free(json);
    EXPECT(apm2_observe_cleanup(session, &cleanup, &json, &why));
    EXPECT(strstr(json, "\"Log\"") != NULL && strstr(json, "\"newer\":0") != NULL);
    EXPECT(apm2_observe_remove(session, argv[4], NULL, &why) > 1);
    free(json);
    free(file);
    apm2_session_close(&session);
    return 0;
}
