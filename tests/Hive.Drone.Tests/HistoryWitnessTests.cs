using System.Net;
using Hive.Drone.Shell;
using Hive.Histories;
using Hive.Objects.Contracts;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class HistoryWitnessTests : IDisposable
{
    private static readonly HistoryMark Founded = new(default, Branch: 1, Revision: 50), Recovered = new(new ClusterEpoch(7), 3, 20);

    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Later_epoch_ends_the_watches_and_outlasts_a_restart()
    {
        using HistoryWitness witness = Open();
        CancellationToken watches = witness.Superseded;

        Assert.True(witness.Hear(default, Recovered, isFork: false));

        Assert.True(watches.IsCancellationRequested);
        using HistoryWitness restarted = Open();
        Assert.False(restarted.Hear(Recovered, Founded, isFork: false));
        Assert.Equal(Recovered, restarted.Mark);
    }

    [Fact]
    public void Forked_mark_stays_until_the_queens_have_taken_its_report()
    {
        using var witness = new HistoryWitness(Founded, _ => true);
        HistoryMark next = Founded with { Branch = 5, Revision = 60 };

        witness.Hear(Founded, default, isFork: true);
        witness.Hear(Founded, next, isFork: false);
        Assert.Equal(Founded, witness.Fork);

        witness.Follow(Founded, next);
        Assert.Equal((next, next, (HistoryMark?)null), (witness.Mark, witness.Stored, witness.Fork));
    }

    [Fact]
    public void Older_list_is_refused_only_from_queens_of_an_earlier_release()
    {
        using HistoryWitness withOld = Open(), withNew = new(Founded, _ => true);

        Assert.False(withOld.Believes(new Revision(49), reached: new Revision(50)));
        Assert.True(withNew.Believes(new Revision(49), reached: new Revision(50)));
    }

    [Fact]
    public void Damaged_file_counts_as_missing()
    {
        File.WriteAllText(Path.Combine(_folder, "history"), "7 x");
        using HistoryWitness witness = Open();

        Assert.Equal(default, witness.Mark);
    }

    [Theory]
    [InlineData(0, HttpStatusCode.Unauthorized, "/renew")]
    [InlineData(7, HttpStatusCode.ServiceUnavailable, "/livez")]
    public async Task Queen_of_an_earlier_release_gets_calls_only_until_the_drone_knows_a_recovery(
        long epoch, HttpStatusCode seen, string asked)
    {
        using var witness = new HistoryWitness(new HistoryMark(new ClusterEpoch(epoch)), _ => true);
        var queen = new EarlierQueen();
        using var client = new HttpClient(new HistoryHandler(witness, queen));

        using HttpResponseMessage answer = await client.PostAsync(new Uri("https://queen.invalid/renew"), null);

        Assert.Equal(seen, answer.StatusCode);
        Assert.Equal([asked], queen.Paths);
    }

    private HistoryWitness Open() => new HistoryFile(_folder, NullLogger.Instance).Open();

    /// <summary>Names no epoch, and refuses the drone.</summary>
    private sealed class EarlierQueen : HttpMessageHandler
    {
        public List<string> Paths { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Paths.Add(request.RequestUri!.AbsolutePath);
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.Unauthorized));
        }
    }
}
