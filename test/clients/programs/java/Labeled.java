import io.pyroscope.labels.v2.LabelsSet;
import io.pyroscope.labels.v2.ScopedContext;

/** Sets a label at run time, which the agent sends separately from the recording. */
public class Labeled {
  public static void main(String[] args) throws InterruptedException {
    try (ScopedContext context = new ScopedContext(new LabelsSet("task", "checkout"))) {
      Main.main(args);
    }
  }
}
