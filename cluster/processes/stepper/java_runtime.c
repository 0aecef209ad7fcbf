#include "java_runtime.h"

#include "family.h"

#include <fnmatch.h>

#define JDK_TOOLS "@(jar|jarsigner|javac|javadoc|jcmd|jdeps|jlink|jmod|jshell|jwebserver|keytool|rmiregistry)"
#define LAUNCHER_BYTES (64 * 1024)  /* a launcher's symbols are within these */
#define VARIABLE_BYTES (128 * 1024) /* Linux's limit */

static bool is_jdk_launcher(struct thread *thread) {
    static const char symbol[] = "JLI_Launch";
    static char start[LAUNCHER_BYTES];
    FILE *file = open_proc(thread->tid, "exe");
    if (!file) return false;
    size_t length = fread(start, 1, sizeof start, file);
    fclose(file);
    return memmem(start, length, symbol, sizeof symbol) != NULL;
}

/* The last option wins, and the JVM reads these variables before its arguments. */
static bool sets_compilation(struct thread *thread, uint64_t environment) {
    static char variable[VARIABLE_BYTES];
    for (uint64_t address; peek(thread, environment, &address, sizeof address) && address;) {
        if (peek_string(thread, address, variable, sizeof variable) &&
            fnmatch("@(JAVA_TOOL|JDK_JAVA)_OPTIONS=*-XX:+BackgroundCompilation*", variable, FNM_EXTMATCH) == 0)
            return true;
        environment += sizeof address;
    }
    return false;
}

const char *java_argument(struct thread *thread, uint64_t environment) {
    char link[PATH_MAX], path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/%d/exe", thread->tid);
    if (options.keeps_java_arguments || readlink(link, path, sizeof path - 1) < 0) return NULL;
    bool is_java = fnmatch("*/java", path, 0) == 0;
    if (!is_java && fnmatch("*/" JDK_TOOLS, path, FNM_EXTMATCH) != 0) return NULL;
    if (!is_jdk_launcher(thread) || sets_compilation(thread, environment)) return NULL;
    return is_java ? "-Xbatch" : "-J-Xbatch";
}
