using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>A situation that hits one machine, and that has a row in the <see cref="CostTable"/>.</summary>
public abstract class MachineFault(string name, string description) : Situation(name, Seconds, description)
{
    /// <summary>Longer than the cost of a power cut and <see cref="CostTable.Allowance"/> together.</summary>
    private const int Seconds = 25;

    public sealed override async Task RunAsync(Scene scene)
    {
        if (!scene.IsAlone)
        {
            await SufferAsync(scene, scene.LastAsync);
            return;
        }
        scene.Rack.View.Avoid(scene.Machine.Number);
        // Some faults take long to begin, such as a shutdown. The measurement begins with their first step.
        Task measured = MeasureAsync(scene);
        await SufferAsync(scene, () => measured);
        await scene.Application.ScaleLateAsync(0);
    }

    /// <summary>Has the fault while <paramref name="meanwhile"/> runs.</summary>
    protected abstract Task SufferAsync(Scene scene, Func<Task> meanwhile);

    /// <summary>Scales a Deployment up, and waits until the situation's length has passed and the workloads are whole.</summary>
    private static async Task MeasureAsync(Scene scene)
    {
        TimeSpan start = Period.Now;
        await scene.PauseAsync(2);
        TimeSpan asked = Period.Now;
        await scene.Application.ScaleLateAsync(Rack.Size);
        TimeSpan lastProblem = Period.Now, command = lastProblem - asked;
        string? formerProblem = "not asked yet";
        await scene.ExpectAsync(async () =>
        {
            string? problem = await scene.Application.WholeProblemAsync(scene.Others);
            if (formerProblem is not null) lastProblem = Period.Now;
            if (problem != formerProblem) scene.Say(problem ?? "the workloads are whole");
            formerProblem = problem;
            return problem ?? (Period.Now - start < scene.Length ? "the fault lasts" : null);
        }, after: scene.Length);
        scene.Measurement = new Measurement(scene.Machine.Number, Period.Since(start), lastProblem, command);
    }
}
