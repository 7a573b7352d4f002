using Hive.Api.Limits;

namespace Hive.Api.Queues;

/// <summary>The lanes of one queen. Administrators have their own for each cost class.</summary>
internal sealed class Lanes(ApiLimits limits)
{
    /// <summary>The lanes of memory count in these units, so that the sum of their queues fits into a number.</summary>
    public const int UnitBytes = 64 * 1024;

    private readonly Dictionary<RouteCost, (Lane Users, Lane Administrators)> _byCost = new()
    {
        [RouteCost.Question] = (new(limits.QuestionsAtOnce, 1), new(limits.AdministratorQuestions, limits.AdministratorQuestions)),
        [RouteCost.Plan] = (new(1, 1), new(1, 1)),
        [RouteCost.Placement] = (new(1, 1), new(1, 1)),
    };

    /// <summary>For users' requests with large bodies, objects or lists.</summary>
    public Lane Objects { get; } = OfMemory(limits);

    /// <summary>For large events of users' watches. A watcher that does not read must not delay its tenant's writes.</summary>
    public Lane Events { get; } = OfMemory(limits);

    public Lane Of(RouteCost cost, bool isAdministrator) => isAdministrator ? _byCost[cost].Administrators : _byCost[cost].Users;

    private static Lane OfMemory(ApiLimits limits) => new((int)(limits.WorkBytes / UnitBytes), (int)(limits.WorkBytes / UnitBytes / 2));
}
