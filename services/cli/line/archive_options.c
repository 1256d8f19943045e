#include "services/cli/line/archive_options.h"

#include "common/pure/base/text.h"
#include "services/cli/line/parse_value.h"
#include "services/libapm2/apm2.h"

enum apm_err archive_options_find(const struct invocation *invocation,
                                  struct archive_record *ret_record,
                                  struct command_error *ret_error)
{
    struct archive_request request = {.folder = invocation->option[OPTION_archive],
                                      .is_bundle = invocation->n_args > 0,
                                      .with_content = has_option(invocation, OPTION_content)};

    if (request.is_bundle
            ? !text_hex_read(invocation->args[0], sizeof(request.bundle), request.bundle.b)
            : !has_option(invocation, OPTION_seq))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "an archive has only records: name a BUNDLE or --seq N");
    if (parse_seq(invocation, &request.seq, ret_error) != APM_OK)
        return ret_error->err;
    request.seq &= ~APM2_BY_NUMBER; /* an archive knows no tokens */
    return archive_record_find(&invocation->target, &request, ret_record, ret_error);
}
