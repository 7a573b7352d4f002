using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>What a <see cref="Situation"/> acts on.</summary>
/// <param name="Machine">The machine that is hit, if the situation needs one.</param>
/// <param name="Leader">The machine whose queen led when the round began.</param>
public sealed record Scene(Rack Rack, Machine Machine, Machine Leader, TimeSpan Length, Action<string> Say, CancellationToken Cancellation)
{
    /// <summary>The application and its requests. Null if other faults may overlap, because nothing is expected then.</summary>
    public (Application Application, Traffic Traffic)? Observed { get; init; }

    public bool IsAlone => Observed is not null;

    public Application Application => Observed!.Value.Application;

    public Traffic Traffic => Observed!.Value.Traffic;

    public Parts Parts { get; init; } = Parts.Both;

    /// <summary>Set by a <see cref="MachineFault"/> that runs alone.</summary>
    public Measurement? Measurement { get; set; }

    public Machine[] Others => [.. Rack.Machines.Where(other => other != Machine)];

    /// <summary>Lets the situation's length pass.</summary>
    public Task LastAsync() => Task.Delay(Length, Cancellation);

    public Task PauseAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Cancellation);

    /// <summary>The machine has a trouble while <paramref name="meanwhile"/> runs.</summary>
    public Task SufferAsync(Trouble trouble, Func<Task> meanwhile) => Machine.SufferAsync(trouble, meanwhile, Parts);

    /// <summary>The machine has a trouble again and again while <paramref name="meanwhile"/> runs.</summary>
    public async Task FlickerAsync(Trouble trouble, double secondsWith, double secondsWithout, Func<Task> meanwhile)
    {
        Task lasting = meanwhile();
        while (!lasting.IsCompleted)
        {
            await SufferAsync(trouble, () => PauseAsync(secondsWith));
            await PauseAsync(secondsWithout);
        }
        await lasting;
    }

    /// <summary>Stops the drone and then the queen in order, and keeps the machine off while <paramref name="meanwhile"/> runs.</summary>
    public Task StopInOrderAsync(Func<Task> meanwhile) => Machine.SufferAsync(
        Trouble.DroneStopped, () => Machine.SufferAsync(Trouble.QueenStopped, () => Machine.SufferAsync(Trouble.PowerOff, meanwhile)));

    /// <summary>Waits until there is no problem. Does nothing beside other situations, because they may prevent that.</summary>
    public Task ExpectAsync(Func<Task<string?>> findProblem, TimeSpan after = default) =>
        IsAlone ? Wait.UntilAsync(findProblem, Cancellation, after + Promises.Start * 2) : Task.CompletedTask;

    /// <summary>Expects that orders succeed at all machines.</summary>
    public Task ExpectServingAsync() => IsAlone ? ExpectAsync(Application.ServingProblemAsync) : Task.CompletedTask;

    /// <summary>Expects that a condition of the machine's node is true, or that it is not.</summary>
    public Task ExpectConditionAsync(string type, bool isTrue) => ExpectAsync(async () =>
        await Rack.View.GetAsync($"/api/v1/nodes/{Machine.Node}") is { } node && ClusterView.Conditions(node).Contains(type) == isTrue
            ? null
            : $"the condition {type} of {Machine.Node} is not {isTrue}");

    /// <summary>Keeps the machine off for the situation's length, and expects that a new web pod serves meanwhile.</summary>
    public async Task DieAsync()
    {
        string[] known = [.. IsAlone ? (await Application.PodsAsync(Cancellation)).Select(pod => pod.Name) : []];
        TimeSpan cut = Period.Now;
        TimeSpan[] Answers() => [.. Traffic.FirstAnswers.ExceptBy(known, first => first.Key).Select(first => first.Value - cut)];
        await Machine.SufferAsync(Trouble.PowerOff, () => Task.WhenAll(
            LastAsync(), ExpectAsync(() => Task.FromResult(Answers().Length > 0 ? null : "no web pod stands in for the dead machine's"))));
        if (IsAlone) Say($"a new web pod served {Answers().Min().TotalSeconds:0.0} s after the power cut");
    }
}
