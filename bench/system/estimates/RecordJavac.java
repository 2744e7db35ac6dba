// Compiles Java files again and again, and records 256 CPU profiles of that. See run.ts.
import java.io.OutputStream;
import java.nio.file.Files;
import javax.tools.ToolProvider;
import one.profiler.AsyncProfilerLoader;

class RecordJavac {
  /** The arguments are the output folder, the sources of `java.base`, and the files to compile. */
  public static void main(String[] args) throws Exception {
    var profiler = AsyncProfilerLoader.load();
    var classes = Files.createTempDirectory("classes").toString();
    var silent = OutputStream.nullOutputStream();
    var cpu = java.lang.management.ManagementFactory.getThreadMXBean();
    for (int number = 0, file = 0; number < 256; number++) {
      profiler.execute("start,event=cpu,interval=150us,alluser,jfr,file=%s/%04d.jfr".formatted(args[0], number));
      for (long end = cpu.getCurrentThreadCpuTime() + 100_000_000; cpu.getCurrentThreadCpuTime() < end; file++)
        ToolProvider.getSystemJavaCompiler().run(null, silent, silent, "-d", classes, "-implicit:none",
            "--patch-module", "java.base=" + args[1], args[2 + file % (args.length - 2)]);
      profiler.stop();
    }
  }
}
