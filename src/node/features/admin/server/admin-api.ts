// What administrators, the Kubernetes operator and monitors can ask of a node over HTTP.

import type { FeatureApi } from '../../../server/feature-api.ts';
import type { AdminService } from '../admin-service.ts';
import { activityRoutes } from './activity-routes.ts';
import { adminRoutes } from './admin-routes.ts';
import { healthRoutes, type ProcessReports } from './health-routes.ts';
import { memberRoutes } from './member-routes.ts';

export function adminApi(admin: AdminService, reports: ProcessReports): FeatureApi {
  return {
    routes: [
      ...adminRoutes(admin),
      ...memberRoutes(admin),
      ...activityRoutes(admin),
      ...healthRoutes(admin, reports),
    ],
  };
}
