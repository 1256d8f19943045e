#include "services/cli/line/host_options.h"

#include <stdio.h>

#include "services/cli/line/confirm.h"
#include "services/cli/line/key_options.h"

static const char *ask_person(const char *what, const char *fallback,
                              char answer[HOST_ANSWER_BYTES])
{
    (void)fprintf(stderr, "%s [%s]: ", what, fallback);
    (void)fflush(stderr);
    if (fgets(answer, HOST_ANSWER_BYTES, stdin) == nullptr)
        answer[0] = 0;
    answer[strcspn(answer, "\n")] = 0;
    return answer[0] != 0 ? answer : fallback;
}

struct host_request host_options_read(const struct invocation *invocation)
{
    return (struct host_request){
        .id = invocation->option[OPTION_id],
        .address = invocation->option[OPTION_address],
        .db = invocation->option[OPTION_db],
        .protection = key_options_protection(invocation),
        .ask = confirm_has_person(invocation) ? ask_person : nullptr,
    };
}
