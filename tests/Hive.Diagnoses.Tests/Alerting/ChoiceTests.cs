using System.Text;
using Hive.Alerts;
using Xunit;

namespace Hive.Diagnoses.Tests.Alerting;

/// <summary>Which troubles become messages, and how large those get.</summary>
public sealed class ChoiceTests
{
    private readonly Post _post = new();

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void Warning_with_a_deadline_is_sent_by_default_and_once(bool hasDeadline, int messages)
    {
        Diagnosis warning = Post.Trouble("web") with { Severity = Severity.Warning, HasDeadline = hasDeadline };
        _post.Pass(200, warning);
        _post.ChangeLeader();
        _post.Pass(200, warning);
        Assert.Equal(messages, _post.Accepted.Count);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void Upgrade_is_told_only_if_it_rests(bool isResting, int messages)
    {
        _post.Pass(600, Why(new() { Upgrade = new(1, 4, null, isResting) }));
        Assert.Equal(messages, _post.Accepted.Count);
    }

    [Theory]
    [InlineData("192.0.2.1", 0)]
    [InlineData("192.0.2.2", 1)]
    public void Silence_of_a_node_covers_the_queen_of_its_machine(string address, int messages)
    {
        _post.Silences.Add(new("id", DateTimeOffset.MaxValue, Subject: "node/n1"));
        _post.Pass(60, Why(new() { Queens = [new("q", $"https://{address}:2379", QueenFacts.NotAnswering, [])] }));
        Assert.Equal(messages, _post.Accepted.Count);
    }

    [Theory]
    [InlineData("on q: there is no folder /var/backups/a", "on q: there is no folder /var/backups/a")]
    [InlineData("on q: a hook of pod a/b has failed: sesame", "a hook of pod a/b has failed")]
    [InlineData("on q: restic backup on s3:sesame ended with 1: sesame", "on q: restic has failed")]
    public void Failed_backup_keeps_its_cause_without_the_output_of_programs(string problem, string end)
    {
        Alert alert = Assert.Single(Alert.Of(Why(new() { Backups = new(3600) { Problem = problem } })));
        Assert.EndsWith(end, alert.Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Receiver.Webhook)]
    [InlineData(Receiver.Alertmanager)]
    public void Huge_troubles_of_one_namespace_arrive_in_small_messages_with_those_of_others(string kind)
    {
        string huge = new('<', 200_000);
        _post.Receivers[0] = new Receiver(kind, "http://a.test", Details: true).Named("a");
        IEnumerable<Diagnosis> noisy = Enumerable.Range(0, 10).Select(number =>
            Post.Trouble($"n{number}") with { Cause = huge, Summary = huge, Remedy = huge, Evidence = [.. Enumerable.Repeat(huge, 30)] });

        _post.Pass(50, [.. noisy, Post.Trouble("other", space: "b")]);

        Assert.Equal(11, _post.Accepted.SelectMany(message => message.Notices).DistinctBy(notice => notice.Alert.Topic).Count());
        IEnumerable<string> bodies = _post.Accepted.Select(message => new MessageForms(message, "home").ToHttp().Body!);
        Assert.InRange(bodies.Max(Encoding.UTF8.GetByteCount), 1, 1 << 20);
    }

    private static Report Why(ClusterFacts facts)
    {
        var world = new World();
        world.Put("{kind: Node, metadata: {name: n1}, "
            + "status: {addresses: [{type: InternalIP, address: 192.0.2.1}], conditions: [{type: Ready, status: 'True'}]}}");
        return Diagnoser.Examine(new ClusterView(world, world.Now) { Facts = facts }, world);
    }
}
